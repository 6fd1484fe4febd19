// The report's section on waits: a chart of their cumulative distribution, and a table of the same
// figures. Jobs are split into classes, each with one curve and one row. The reader chooses the
// split: by size, by queue, or by source, which compares the simulated waits with those that the
// job log has recorded.
//
// Waits range from seconds to weeks, so x is the logarithm (base 10) of the wait in seconds, and y
// is the percentage of a class's jobs that started within that wait. For example, the point (2, 80)
// says that 80 % of the jobs waited at most 100 s. A curve stays below 100 % if some jobs never
// started.

import uPlot from "uplot";
import type { PageData } from "../../page/page-data.js";
import { second } from "../../short-duration.js";
import { percentile } from "../../waiting.js";
import { hueName } from "../colours.js";
import { choice, make, makeSvg } from "../dom.js";
import { renderCount, renderShare, renderTime } from "../format.js";
import { plainTable } from "../tables/plain-table.js";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels } from "../time/time-axis.js";
import { byQueue, bySize, bySource, startedWithin, type WaitClass } from "./wait-classes.js";

const pointsPerCurve = 240;
/** The height of the chart, in CSS pixels. */
const height = 260;

/** The waits that the x axis labels: 1 s, 10 s, 1 min, 10 min, 1 h, 6 h, 1 d, 7 d and 70 d. */
const ticksMs = [1, 10, 60, 600, 3600, 21_600, 86_400, 604_800, 6_048_000].map((s) => s * second);
/** The dash pattern of each curve. Classes beyond these seven appear only in the table. */
const dashes: readonly number[][] = [[], [10, 4], [3, 3], [14, 4, 3, 4], [6, 6], [1, 5], [20, 5]];

/** Fills the section on waits. */
export function fillWaits(host: HTMLElement, data: PageData, theme: Theme): void {
  const box = make("div");
  const sources = bySource(data);
  const options = [...(sources.length > 0 ? ["source"] : []), "size", "queue"];
  const show = (chosen: string | undefined) => {
    box.replaceChildren();
    if (chosen === "queue") drawWaits(box, byQueue(data), theme);
    else drawWaits(box, chosen === "size" ? bySize(data) : sources, theme);
  };
  const grouping = choice("Jobs by", options, show);
  host.append(
    make("p", { class: "hint" }, "The share of jobs that started within a given wait."),
    make("div", { class: "controls" }, grouping),
    box,
  );
  show(options[0]);
}

function drawWaits(box: HTMLElement, classes: readonly WaitClass[], theme: Theme): void {
  const longest = classes.reduce(
    (maximum, each) => Math.max(maximum, percentile(each.waits, 100)),
    60 * second,
  );
  const maxX = Math.log10(longest / second);
  const xs = Float64Array.from(
    { length: pointsPerCurve },
    (_, i) => (maxX * i) / (pointsPerCurve - 1),
  );
  const drawn = classes.slice(0, dashes.length);
  const curves = drawn.map((each) =>
    xs.map((x) => 100 * startedWithin(each, Math.round(10 ** x * second))),
  );
  const plot = make("div", {
    class: "chart",
    role: "img",
    "aria-label": "Cumulative distribution of waits; the table has the figures",
  });
  box.append(plot, tableOf(classes));
  const chart = new uPlot(optionsOf(drawn, maxX, theme, plot.clientWidth), [xs, ...curves], plot);
  const resize = new ResizeObserver(() => {
    // Choosing another split removes this chart from the page.
    if (!plot.isConnected) resize.disconnect();
    else chart.setSize({ width: plot.clientWidth, height });
  });
  resize.observe(plot);
  // A new theme changes only colours: uPlot keeps its paths (`false`), and renews the axes
  // (`true`).
  theme.onChange(() => chart.redraw(false, true));
}

/** Builds the chart's options. `maxX` is the logarithm of the longest wait on the axis. */
function optionsOf(
  classes: readonly WaitClass[],
  maxX: number,
  theme: Theme,
  width: number,
): uPlot.Options {
  const shown = ticksMs.map((ms) => Math.log10(ms / second)).filter((x) => x <= maxX);
  return {
    width: Math.max(width, 100),
    height,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    scales: {
      x: { time: false, min: 0, max: maxX, auto: false },
      y: { min: 0, max: 101, auto: false },
    },
    cursor: { drag: { x: false, y: false }, points: { show: false } },
    axes: [
      {
        ...axisStyle(theme),
        splits: () => shown,
        values: (_, splits) => splits.map((x) => renderTime(Math.round(10 ** x) * second)),
        size: 30,
      },
      {
        ...axisStyle(theme),
        size: fitLabels,
        values: (_, splits) => splits.map((part) => `${part} %`),
      },
    ],
    series: [
      // uPlot's first series is the x axis.
      {},
      ...classes.map(({ hue }, i) => ({
        stroke: () => theme.colour(hueName(hue ?? i)),
        width: 2.5,
        dash: dashes[i] ?? [],
        points: { show: false },
      })),
    ],
  };
}

/** Builds the table of all classes. Its swatches make it the chart's legend too. */
function tableOf(classes: readonly WaitClass[]): HTMLElement {
  const titles = ["", "mean", "median", "p95", "longest", "jobs", "started"];
  const rows = classes.map(({ name, hue, jobs, waits, waiting }, i) => {
    const line = make("i", { class: "swatch sample", "aria-hidden": "true" });
    if (i < dashes.length) line.append(swatchOf(i, hue ?? i));
    return [
      make("span", {}, line, name),
      ...(["mean", "p50", "p95", "max"] as const).map((figure) =>
        waiting === null ? "–" : renderTime(waiting[figure]),
      ),
      renderCount(jobs),
      renderShare(waits.length / jobs),
    ];
  });
  return plainTable(titles, rows);
}

/** Draws a short line with the colour and dash pattern of the curve at index `rank`. */
function swatchOf(rank: number, hue: number): SVGElement {
  const pattern = (dashes[rank] ?? []).join(" ");
  const line = makeSvg("path", { d: "M0 3H36", "stroke-dasharray": pattern });
  line.style.stroke = `var(${hueName(hue)})`;
  return makeSvg("svg", { viewBox: "0 0 36 6" }, line);
}
