import type { PageData } from "../../page/page-data.js";
import { hueName, hues, paintByRank } from "../colours.js";
import { choice, make, makeSvg } from "../dom.js";
import { renderCount, renderQueue } from "../format.js";
import type { Selection } from "../selection.js";
import type { ChartContext } from "../time/time-chart.js";
import { markOf, marks, shapes } from "./marks.js";
import type { NodeBars } from "./node-bars.js";
import { NodeChart } from "./node-chart.js";
import { Picture } from "./picture.js";

/** Draws the node timeline with its legends. */
export function fillNodes(
  host: HTMLElement,
  data: PageData,
  bars: NodeBars,
  queues: { readonly order: readonly number[]; readonly ranks: Uint32Array },
  charts: ChartContext,
  selection: Selection,
): void {
  const { head, columns } = data;
  const byQueue = paintByRank(
    (job) => queues.ranks[columns.jobQueue[job] ?? 0] ?? 0,
    head.jobs.length,
  );
  const byJob = paintByRank((job) => job % hues, head.jobs.length);
  const legend = queueLegend(data, queues.order);
  const modes = queues.order.length > 1 ? ["queue", "job"] : ["job", "queue"];
  legend.hidden = modes[0] === "job";
  const picture = new Picture(bars, charts.theme, legend.hidden ? byJob : byQueue);
  const chart = make("div");
  const colours = choice("Colour by", modes, (chosen) => {
    picture.recolour(chosen === "job" ? byJob : byQueue);
    legend.hidden = chosen === "job";
    nodes.redraw();
  });
  host.append(
    make(
      "p",
      { class: "hint" },
      "Each bar is a job on a node; click it to find the job. Drag to move, pinch or Ctrl+scroll ",
      "to zoom. Arrow keys go from bar to bar, and pan with Shift; + and − zoom, and 0 shows all.",
    ),
    make("div", { class: "controls" }, legend, colours),
    chart,
    markLegend(bars),
  );
  const nodes = new NodeChart(chart, data, bars, picture, charts, selection);
  if (head.left > 0) {
    const text = `Too many to draw: the last ${renderCount(head.left)} bars are left out.`;
    host.append(make("p", { class: "hint" }, text));
  }
}

function queueLegend({ head }: PageData, order: readonly number[]): HTMLElement {
  const shown = order.slice(0, hues);
  const names = shown.map((queue) => renderQueue(head.queues[queue]?.path ?? ""));
  if (order.length > hues) names.push(`${order.length - hues} more`);
  return make("ul", { class: "legend" }, ...names.map((name, rank) => chip(hueName(rank), name)));
}

function chip(hue: string, name: string): HTMLElement {
  const swatch = make("i", { class: "swatch", "aria-hidden": "true" });
  swatch.style.background = `var(${hue})`;
  return make("li", {}, swatch, name);
}

/** The legend of the marks that occur in this run. */
export function markLegend({ kind, away }: NodeBars): HTMLElement {
  const idle = make("i", { class: "swatch striped", "aria-hidden": "true" });
  const gone = make("i", { class: "swatch away", "aria-hidden": "true" });
  const present = new Set([...new Set(kind)].map(markOf));
  const shown = marks.filter(([mark]) => present.has(mark));
  const items = shown.map(([mark, meaning]) => {
    const isOpen = mark === "evicted" || mark === "dropped";
    return make("li", {}, symbol(shapes[mark], isOpen), meaning);
  });
  return make(
    "ul",
    { class: "legend marks" },
    make("li", {}, idle, "placeholder or idle member"),
    ...(away.size === 0 ? [] : [make("li", {}, gone, "node absent")]),
    ...items,
  );
}

function symbol(shape: string, isOpen: boolean): SVGElement {
  const look = isOpen ? "mark open" : "mark";
  const attributes = { viewBox: "-1.2 -1.2 2.4 2.4", class: look, "aria-hidden": "true" };
  return makeSvg("svg", attributes, makeSvg("path", { d: shape }));
}
