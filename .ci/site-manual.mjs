// A TypeDoc plugin that arranges the manual, so that its pages need no front matter.
import { Converter, ReflectionKind } from "typedoc";

/** The section of the navigation for a page, by the start of its path in docs. */
const sections = [
  ["tutorial", "Start"],
  ["concepts/overview", "Start"],
  ["concepts/", "Concepts"],
  ["guides/", "Guides"],
  ["reference/", "Reference"],
  ["internals/", "Internals"],
  ["", "Project"],
];

export function load(app) {
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    for (const page of project.documents) {
      const [, title] = /^# (.*)/.exec(page.content.map(({ text }) => text).join(""));
      page.frontmatter.group = sections.find(([start]) => page.name.startsWith(start))[1];
      // A slash would become a folder in the navigation.
      page.name = title.replaceAll("`", "").replaceAll("/", " or ");
    }
  });
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => linkNames(app, project));
}

/** Links each row of the form "| `name` | `module` |" on the first page to the API reference. */
function linkNames(app, project) {
  const parts = project.readme;
  const modules = project.getChildrenByKind(ReflectionKind.Module);
  parts.forEach(({ kind, text }, i) => {
    if (kind !== "code" || !parts[i - 1].text.endsWith("\n| ")) return;
    const module = modules.find(({ name }) => `\`${name}\`` === parts[i + 2]?.text);
    const target = module?.children.find(({ name }) => `\`${name}\`` === text);
    if (target === undefined) app.logger.error(`The first page lists ${text}: no such export.`);
    else parts[i] = { kind: "inline-tag", tag: "@linkcode", text: target.name, target };
  });
}
