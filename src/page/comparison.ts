import type { Change } from "../report/comparison/change.js";
import type { ChangeTable } from "../report/comparison/change-table.js";
import type { ComparisonTable } from "../report/comparison/tables.js";
import type { ComparisonPage } from "../report/page/comparison-page.js";
import { find, make } from "./dom.js";
import { fillHeading } from "./heading.js";
import { plainTable } from "./tables/plain-table.js";
import type { Theme } from "./theme.js";

const hint =
  "Delay is completion less submission and run time; without interruptions it equals the wait. " +
  "Bars show the change, and lines its 95 % interval. Intervals cover timing luck within this " +
  "workload, not errors in the model.";

/** Replaces the sections of a run with the verdict and the tables of a comparison. */
export function drawComparison(page: ComparisonPage, theme: Theme): void {
  const { findings, changes, tables } = page;
  fillHeading(find("run"), "comparison", page, theme);
  document.querySelector(".skip")?.remove();
  const verdict = section(
    "verdict",
    make("p", { class: "conclusion" }, findings.at(-1) ?? ""),
    ...findings.slice(0, -1).map((text) => make("p", {}, text)),
  );
  const main = find("main");
  main.replaceChildren(
    verdict,
    ...changes.map(changeSection),
    ...tables.map((table) => section(table.title, plainTable(titlesOf(table), table.rows))),
  );
  main.className = "comparison";
  main.hidden = false;
}

function section(title: string, ...content: readonly HTMLElement[]): HTMLElement {
  return make("section", { "aria-label": title }, make("h2", {}, title), ...content);
}

function titlesOf({ columns }: ComparisonTable): string[] {
  return columns.map(({ title }) => title);
}

function changeSection(table: ChangeTable): HTMLElement {
  const { title, columns, changes } = table;
  // With a scale of at least a minute, negligible changes also look negligible.
  const scaleMs = changes.reduce(
    (most, each) => Math.max(most, Math.abs(each?.mean ?? 0) + (each?.margin ?? 0)),
    60_000,
  );
  const rows = changes.map((change, row) => [
    ...columns.map((_, at) => table.rows[row]?.[at] ?? ""),
    change === null ? "" : changeBar(change, scaleMs),
  ]);
  return section(
    title,
    make("p", { class: "hint" }, hint),
    plainTable([...titlesOf(table), "shorter or longer"], rows),
  );
}

/** A bar from the centre, where the change is zero, with the interval as a line on top. */
function changeBar({ mean, margin, isInsignificant }: Change, scaleMs: number): HTMLElement {
  const part = (name: string, from: number, to: number): HTMLElement =>
    make("span", {
      class: name,
      style: `left: ${50 + (50 * from) / scaleMs}%; width: ${(50 * (to - from)) / scaleMs}%`,
    });
  const direction = mean < 0 ? "gain" : "loss";
  return make(
    "div",
    { class: "change", "aria-hidden": "true" },
    part(isInsignificant ? "uncertain" : direction, Math.min(0, mean), Math.max(0, mean)),
    margin ? part("interval", mean - margin, mean + margin) : "",
  );
}
