import type { Change } from "../comparison/change.js";
import type { ChangeTable } from "../comparison/change-table.js";
import type { ComparisonTable } from "../comparison/tables.js";
import type { ComparisonPage } from "../page/comparison-page.js";
import { fillSettings } from "./charts/settings-chart.js";
import { causeChart } from "./charts/wait-causes.js";
import { find, make } from "./dom.js";
import { fillHeading } from "./heading.js";
import { plainTable } from "./tables/plain-table.js";
import type { Theme } from "./theme.js";

const hint =
  "Delay is completion less submission and run time: the wait, and any time lost after the start. " +
  "Bars show the change, on one scale for all settings, and lines its 95 % interval. Intervals " +
  "cover timing luck within this workload, not errors in the model.";

/** Replaces the sections of a run with the verdict and the tables of a comparison. */
export function drawComparison(page: ComparisonPage, theme: Theme): void {
  const { findings, changes, tables, settings, causes } = page;
  fillHeading(find("run"), "comparison", page, theme);
  document.querySelector(".skip")?.remove();
  const verdict = section(
    "verdict",
    make("p", { class: "conclusion" }, findings.at(-1) ?? ""),
    ...findings.slice(0, -1).map((text) => make("p", {}, text)),
  );
  const overview = section(`${page.criterion} of all jobs`, hintOf(page.seeds));
  fillSettings(overview, settings, theme);
  const main = find("main");
  main.replaceChildren(
    verdict,
    overview,
    causes ? section(causes.title, ...causeChart(titlesOf(causes), causes.rows, settings)) : "",
    ...["mean", "p95"].flatMap((name) =>
      changeSections(changes.filter(({ figure }) => figure === name)),
    ),
    ...tables.map((table) =>
      section(
        table.title,
        plainTable(titlesOf(table), table.rows),
        ...(table.legend ?? []).map(hintOf),
      ),
    ),
  );
  main.className = "comparison";
  main.hidden = false;
}

function section(title: string, ...content: readonly HTMLElement[]): HTMLElement {
  return make("section", { "aria-label": title }, make("h2", {}, title), ...content);
}

function hintOf(text: string): HTMLElement {
  return make("p", { class: "hint" }, text);
}

function titlesOf({ columns }: ComparisonTable): string[] {
  return columns.map(({ title }) => title);
}

function changeSections(tables: readonly ChangeTable[]): HTMLElement[] {
  // With a scale of at least a minute, negligible changes also look negligible.
  const scaleMs = tables
    .flatMap(({ changes }) => changes)
    .reduce(
      (most, each) => Math.max(most, Math.abs(each?.mean ?? 0) + (each?.margin ?? 0)),
      60_000,
    );
  return tables.map((table, index) => {
    const rows = table.changes.map((change, row) => [
      ...table.columns.map((_, at) => table.rows[row]?.[at] ?? ""),
      change === null ? "" : changeBar(change, scaleMs),
    ]);
    const titles = [...titlesOf(table), "shorter or longer"];
    return section(table.title, hintOf(index === 0 ? hint : ""), plainTable(titles, rows));
  });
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
