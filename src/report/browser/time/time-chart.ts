import uPlot from "uplot";
import { make } from "../dom.js";
import type { Theme } from "../theme.js";
import { bindGestures, handleKey, type PanZoom } from "./pan-zoom.js";
import { timeAxis } from "./time-axis.js";
import type { View } from "./view.js";

/** The state shared by all charts. */
export interface ChartContext {
  readonly view: View;
  readonly theme: Theme;
  /** Destroys the charts when it is aborted. */
  readonly signal?: AbortSignal;
}

/** The content of a chart over time. */
export interface ChartPlan {
  /** The accessible name. */
  readonly label: string;
  readonly height: number;
  readonly dataIn: (from: number, to: number) => uPlot.AlignedData;
  readonly series: readonly uPlot.Series[];
  readonly yAxes: readonly uPlot.Axis[];
  readonly yScale: uPlot.Scale;
  readonly hooks?: uPlot.Hooks.Arrays;
  /** Whether the vertical axis shows the nodes of the view. Otherwise gestures move only time. */
  readonly hasNodes?: boolean;
  /** An extra key handler; returns true if it handled the key. */
  readonly onKey?: (key: string, shift: boolean) => boolean;
}

/** Draws a chart that fills its host's width and follows the shared view. */
export function timeChart(
  host: HTMLElement,
  plan: ChartPlan,
  { view, theme, signal }: ChartContext,
): uPlot {
  const box = make("div", {
    class: "chart",
    role: "application",
    tabindex: "0",
    "aria-label": plan.label,
  });
  host.append(box);
  const data = (): uPlot.AlignedData => plan.dataIn(view.from, view.to);
  const chart = new uPlot(optionsOf(plan, { view, theme }, box.clientWidth), data(), box);
  const panZoom = plan.hasNodes ? view : panZoomOf(view);
  bindGestures(chart.over, panZoom, signal);
  box.addEventListener("keydown", (event) => {
    if (plan.onKey?.(event.key, event.shiftKey) === true) event.preventDefault();
    else handleKey(event, panZoom);
  });
  const draw = whenVisible(box, signal, () => {
    chart.batch(() => {
      chart.setData(data(), false);
      chart.setScale("x", { min: view.from, max: view.to });
      if (plan.hasNodes) chart.setScale("y", { min: view.rows.top, max: view.rows.bottom });
    });
  });
  view.onChange(draw);
  theme.onChange(() => chart.redraw(false, true), signal);
  const resize = new ResizeObserver(() => {
    if (box.clientWidth > 0 && box.clientWidth !== chart.width) {
      chart.setSize({ width: box.clientWidth, height: plan.height });
    }
  });
  resize.observe(box);
  signal?.addEventListener("abort", () => {
    resize.disconnect();
    chart.destroy();
  });
  return chart;
}

function optionsOf(plan: ChartPlan, { view, theme }: ChartContext, width: number): uPlot.Options {
  return {
    width: Math.max(width, 100),
    height: plan.height,
    // Half of a time label may extend beyond the right edge of the plot.
    padding: [8, plan.yAxes.length > 1 ? 0 : 38, 0, 0],
    legend: { show: false },
    series: [{}, ...plan.series],
    axes: [timeAxis(theme, view.calendarStartAt), ...plan.yAxes],
    scales: { x: { time: false, min: view.from, max: view.to, auto: false }, y: plan.yScale },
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

function panZoomOf(view: View): PanZoom {
  return {
    get isWhole() {
      return view.isWhole;
    },
    zoom: (factor, x) => view.zoom(factor, x),
    pan: (x) => view.pan(x),
    showAll: () => view.showAll(),
  };
}

/** Defers drawing until the element is visible or printed. */
function whenVisible(
  element: HTMLElement,
  signal: AbortSignal | undefined,
  draw: () => void,
): () => void {
  let isVisible = true;
  let isDue = false;
  new IntersectionObserver(([entry]) => {
    isVisible = entry?.isIntersecting ?? true;
    if (isVisible && isDue) draw();
    isDue = false;
  }).observe(element);
  addEventListener("beforeprint", draw, signal && { signal });
  return () => {
    if (isVisible) draw();
    else isDue = true;
  };
}
