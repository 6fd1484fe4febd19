import { make } from "./dom.js";
import type { Theme } from "./theme.js";

interface Heading {
  readonly workload: string;
  readonly facts: readonly string[];
  /** Reasons to distrust the whole page. */
  readonly caveats: readonly string[];
  readonly warnings: readonly string[];
}

/** Shows a page's title, and what a reader should know before any figure. */
export function fillHeading(
  host: HTMLElement,
  kind: "report" | "comparison",
  { workload, facts, caveats, warnings }: Heading,
  theme: Theme,
): void {
  const list = (texts: readonly string[]): HTMLElement[] =>
    texts.map((text) => make("li", {}, text));
  document.title = `${workload} · ganger`;
  host.replaceChildren(
    make(
      "div",
      { class: "top" },
      make("span", { class: "brand" }, `ganger ${kind}`),
      theme.switch(),
    ),
    make("h1", {}, workload),
    make("ul", { class: "facts" }, ...list(facts)),
    ...caveats.map((text) => make("p", { class: "caveat", role: "alert" }, text)),
  );
  if (warnings.length === 0) return;
  const title = make("summary", {}, "Warnings about the input");
  host.append(
    make("details", { class: "warnings", open: "" }, title, make("ul", {}, ...list(warnings))),
  );
}
