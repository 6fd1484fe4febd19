// A TypeDoc plugin that arranges the manual, so that its pages need no front matter.
import { readFileSync } from "node:fs";
import { Application, Converter, ReflectionKind } from "typedoc";

const firstPage = readFileSync(new URL("../docs/README.md", import.meta.url), "utf8");
const linksIn = (text) => [...text.matchAll(/\]\(([^)#]+)\.md/g)].map(([, path]) => path);
const [introduction, tasks, reference] = firstPage.split(/^\| (?:to|reference) \|.*\n.*\n/m);

/** The sections of the menu with their pages, in the order of the first page. Each task has one. */
const sections = [
  ["Start", linksIn(introduction)],
  ...[...tasks.matchAll(/^\| (.)(.*?) \|(.*)/gm)].map(([, initial, task, links]) => [
    initial.toUpperCase() + task,
    linksIn(links).filter((path) => !linksIn(reference).includes(path)),
  ]),
  ["Reference", linksIn(reference)],
];
const readingOrder = sections.flatMap(([, paths]) => paths);

/** By the folder of a page, the weight of its search hits. */
const searchBoosts = { tutorial: 10, concepts: 20, guides: 15, reference: 10 };

export function load(app) {
  app.on(Application.EVENT_BOOTSTRAP_END, () => {
    const titles = sections.map(([title]) => title);
    app.options.setValue("groupOrder", [...titles, "Modules", "Internals", "*"]);
  });
  app.converter.on(Converter.EVENT_RESOLVE_BEGIN, ({ project }) => {
    const positionOf = (child) => (child.isDocument() ? readingOrder.indexOf(child.name) : -1);
    project.childrenIncludingDocuments.sort((a, b) => positionOf(a) - positionOf(b));
    for (const page of project.documents) arrange(app, page);
  });
  app.converter.on(Converter.EVENT_RESOLVE_END, ({ project }) => linkNames(app, project));
}

/** Gives a page, which is named by its path so far, its section and its title. */
function arrange(app, page) {
  const [folder] = page.name.split("/");
  const [section] = sections.find(([, paths]) => paths.includes(page.name)) ?? [];
  if (section === undefined && folder !== "internals")
    app.logger.error(
      `The first page does not list ${page.name}.md, so the menu has no place for it.`,
    );
  page.frontmatter.group = section ?? "Internals";
  page.relevanceBoost = searchBoosts[folder];
  const [, title] = /^# (.*)/.exec(page.content.map(({ text }) => text).join(""));
  // A slash would become a folder in the navigation.
  page.name = title.replaceAll("`", "").replaceAll("/", " or ");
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
