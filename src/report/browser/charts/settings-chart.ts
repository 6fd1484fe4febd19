import uPlot from "uplot";
import type { PageSetting } from "../../page/comparison-page.js";
import { renderShortDuration } from "../../short-duration.js";
import { hueName } from "../colours.js";
import { make } from "../dom.js";
import { renderPlural, renderTime } from "../format.js";
import { plainTable } from "../tables/plain-table.js";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels, steps } from "../time/time-axis.js";
import { Legend } from "./legend.js";

const figures = ["mean", "median", "p95"];
const dashes: readonly number[][] = [[], [3, 3], [10, 4]];
const looks = ["line", "dotted", "dashed"] as const;
const height = 280;

/** Shows the waits of each setting: as curves over the number of nodes, or else as bars. */
export function fillSettings(
  host: HTMLElement,
  settings: readonly PageSetting[],
  theme: Theme,
): void {
  const longest = Math.max(60_000, ...settings.flatMap(({ waits }) => waits.map(Number)));
  const isCurve = settings.every(({ nodes }) => nodes !== undefined);
  const sorted = [...settings].sort((a, b) => (a.nodes ?? 0) - (b.nodes ?? 0));
  const entries = figures.map((name, i) => ({ name, colour: hueName(i) }));
  const lines = entries.map((entry, i) => ({ ...entry, look: looks[i] ?? "line" }));
  host.append(new Legend(isCurve ? lines : entries).element);
  if (isCurve) drawCurves(host, sorted, longest, theme);
  const bar = (ms: number | null, i: number): HTMLElement =>
    make("span", { style: `width: ${(100 * (ms ?? 0)) / longest}%; --own: var(${hueName(i)})` });
  const rows = sorted.map(({ name: setting, nodes, waits, isRanked }) => {
    const name = isRanked ? setting : `${setting} (not ranked)`;
    const cells = waits.map((ms) => (ms === null ? "-" : renderShortDuration(ms)));
    if (isCurve) return [name, String(nodes), ...cells];
    return [
      name,
      ...cells,
      make("div", { class: "bars", "aria-hidden": "true" }, ...waits.map(bar)),
    ];
  });
  host.append(
    plainTable(["setting", ...(isCurve ? ["nodes", ...figures] : [...figures, ""])], rows),
  );
}

function drawCurves(
  host: HTMLElement,
  settings: readonly PageSetting[],
  longest: number,
  theme: Theme,
): void {
  const label = "Waits by number of nodes; the table has the figures";
  const plot = make("div", { class: "chart", role: "img", "aria-label": label });
  const note = "Hollow points are not ranked: fewer jobs finish, and the figures omit the rest.";
  host.append(plot, settings.every((it) => it.isRanked) ? "" : make("p", { class: "hint" }, note));
  const options: uPlot.Options = {
    width: 100,
    height,
    padding: [12, 40, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: { x: { time: false }, y: { range: [0, 1.05 * longest] } },
    axes: [
      {
        ...axisStyle(theme),
        incrs: [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 5000, 20_000],
        space: 80,
        values: (_, splits) => splits.map((nodes) => renderPlural(nodes, "node")),
        size: 30,
      },
      {
        ...axisStyle(theme),
        incrs: steps,
        size: fitLabels,
        values: (_, splits) => splits.map((ms) => renderTime(ms)),
      },
    ],
    series: [
      {},
      // Each figure has a curve through the ranked settings, and hollow points for the others.
      ...dashes.flatMap((dash, i) => {
        const stroke = (): string => theme.colour(hueName(i));
        const hollow = { show: true, size: 12, width: 2, fill: "transparent" };
        const filled = { show: true, size: 8, fill: stroke };
        const curve = { stroke, dash, width: 2.5, spanGaps: true, points: filled };
        return [curve, { stroke, paths: () => null, points: hollow }];
      }),
    ],
  };
  const values = figures.flatMap((_, i) => [
    settings.map(({ waits, isRanked }) => (isRanked ? waits[i] : null)),
    settings.map(({ waits, isRanked }) => (isRanked ? null : waits[i])),
  ]);
  const chart = new uPlot(options, [settings.map(({ nodes = 0 }) => nodes), ...values], plot);
  new ResizeObserver(() => chart.setSize({ width: plot.clientWidth, height })).observe(plot);
  theme.onChange(() => chart.redraw(false, true));
}
