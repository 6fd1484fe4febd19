import uPlot from "uplot";
import { make } from "../dom.js";
import type { Theme } from "../theme.js";
import { type Steered, steerByHand, steerByKey } from "./steer.js";
import { timeAxis } from "./time-axis.js";
import type { TimeWindow } from "./time-window.js";

/** What all charts of a page share. */
export interface Stage {
  readonly window: TimeWindow;
  readonly theme: Theme;
}

/** A chart over time, apart from what all of them have. */
export interface ChartPlan {
  /** What it shows, for those who do not see it. */
  readonly label: string;
  readonly height: number;
  /** The data for a period. */
  readonly dataIn: (from: number, to: number) => uPlot.AlignedData;
  readonly series: readonly uPlot.Series[];
  readonly yAxes: readonly uPlot.Axis[];
  readonly yScale: uPlot.Scale;
  readonly hooks?: uPlot.Hooks.Arrays;
  /** Absent: hands and keys move the time alone. */
  readonly steered?: Steered;
  /** What is shown of the other axis, where that moves too. */
  readonly yShown?: () => { readonly min: number; readonly max: number };
  /** What keys do besides; true where one did something. */
  readonly onKey?: (key: string, shift: boolean) => boolean;
}

/** Draws a chart into an element, as wide as that is, and keeps it at the time that all show. */
export function timeChart(host: HTMLElement, plan: ChartPlan, { window, theme }: Stage): uPlot {
  const box = make("div", {
    class: "chart",
    role: "application",
    tabindex: "0",
    "aria-label": plan.label,
  });
  host.append(box);
  const data = (): uPlot.AlignedData => plan.dataIn(window.from, window.to);
  const chart = new uPlot(optionsOf(plan, { window, theme }, box.clientWidth), data(), box);
  const steered = plan.steered ?? steeredBy(window);
  steerByHand(chart.over, steered);
  box.addEventListener("keydown", (event) => {
    if (plan.onKey?.(event.key, event.shiftKey) === true) event.preventDefault();
    else steerByKey(event, steered);
  });
  const draw = whenSeen(box, () => {
    chart.batch(() => {
      chart.setData(data(), false);
      chart.setScale("x", { min: window.from, max: window.to });
      if (plan.yShown !== undefined) chart.setScale("y", plan.yShown());
    });
  });
  window.onChange(draw);
  theme.onChange(() => chart.redraw(false, true));
  new ResizeObserver(() => {
    if (box.clientWidth > 0 && box.clientWidth !== chart.width) {
      chart.setSize({ width: box.clientWidth, height: plan.height });
    }
  }).observe(box);
  return chart;
}

function optionsOf(plan: ChartPlan, { window, theme }: Stage, width: number): uPlot.Options {
  return {
    width: Math.max(width, 100),
    height: plan.height,
    // Half of a time label may extend beyond the right edge of the plot.
    padding: [8, plan.yAxes.length > 1 ? 0 : 38, 0, 0],
    legend: { show: false },
    series: [{}, ...plan.series],
    axes: [timeAxis(theme, window.calendarStartAt), ...plan.yAxes],
    scales: { x: { time: false, min: window.from, max: window.to, auto: false }, y: plan.yScale },
    cursor: {
      y: false,
      points: { show: false },
      drag: { x: false, y: false, setScale: false },
      bind: { dblclick: () => () => null },
      sync: { key: "time", scales: ["x", null] },
    },
    ...(plan.hooks === undefined ? {} : { hooks: plan.hooks }),
  };
}

function steeredBy(window: TimeWindow): Steered {
  return {
    get isWhole() {
      return window.isWhole;
    },
    zoom: (factor, x) => window.zoom(factor, x),
    pan: (x) => window.pan(x),
    showAll: () => window.showAll(),
  };
}

/** Puts off what nobody sees until it is looked at. */
function whenSeen(element: HTMLElement, draw: () => void): () => void {
  let isSeen = true;
  let isDue = false;
  new IntersectionObserver(([entry]) => {
    isSeen = entry?.isIntersecting ?? true;
    if (isSeen && isDue) draw();
    isDue = false;
  }).observe(element);
  return () => {
    if (isSeen) draw();
    else isDue = true;
  };
}
