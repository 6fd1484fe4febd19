// Draws amounts over time as a chart of stacked areas, with lines on top. For example, the
// cluster's chart stacks running, idle and stranded GPUs below a line for the capacity.
//
// The library uPlot cannot stack, and fills each area from 0. So each area is given the sum of
// itself and all below it, and the highest is painted first: layers of 3 and 2 become an area of 5,
// and over it one of 3.

import uPlot from "uplot";
import type { Theme } from "../theme.js";
import { axisStyle, fitLabels } from "../time/time-axis.js";
import { type ChartContext, timeChart } from "../time/time-chart.js";
import { type Entry, Legend } from "./legend.js";
import { alignSteps, type Steps } from "./steps.js";

/** An area or a line of a chart. */
export interface Layer extends Entry {
  readonly steps: Steps;
  /**
   * Whether the area is cut off at the chart's first line. A sampled value lasts until the next
   * sample, so without the cap it could lift the stack above a line such as the capacity.
   */
  readonly isCapped?: boolean;
}

interface StackPlan {
  /** The accessible name. */
  readonly label: string;
  /** In CSS pixels. */
  readonly height: number;
  /** Stacked areas, from the bottom up. */
  readonly layers: readonly Layer[];
  readonly lines: readonly Layer[];
  /** Formats an amount for the axis and the legend. */
  readonly render: (value: number) => string;
  /** The smallest distance between two ticks of the value axis. */
  readonly unit: number;
  /**
   * Receives the values under the pointer, in place of the default legend. An empty list clears
   * them.
   */
  readonly onPointer?: (values: readonly string[]) => void;
}

/** Appends a stacked chart to `host`. It follows the time range that all charts share. */
export function stackChart(host: HTMLElement, plan: StackPlan, charts: ChartContext): void {
  const { layers, lines, render, unit } = plan;
  const entries = [...layers, ...lines];
  const legend = new Legend(entries);
  if (plan.onPointer === undefined) host.append(legend.element);
  const series = entries.map(({ steps }) => steps);
  const followPointer = (chart: uPlot): void => {
    // `left` is negative while the pointer is outside the chart.
    const { left = -1 } = chart.cursor;
    const at = chart.posToVal(left, "x");
    const showValues = plan.onPointer ?? legend.show;
    // The mean from `at` to `at` is the value at that time.
    showValues(left < 0 ? [] : series.map((steps) => render(steps.mean(at, at))));
  };
  // Returns the data of a visible period, in uPlot's form: the times, and then each series.
  const dataIn = (from: number, to: number): uPlot.AlignedData => {
    const { at, values } = alignSteps(series, from, to);
    return [at, ...stack(layers, values).reverse(), ...values.slice(layers.length)];
  };
  timeChart(
    host,
    {
      label: plan.label,
      height: plan.height,
      dataIn,
      series: [
        ...layers.map((layer) => areaSeries(charts.theme, layer)).reverse(),
        ...lines.map((entry) => lineSeries(charts.theme, entry)),
      ],
      yAxes: [amountAxis(charts.theme, plan)],
      yScale: { auto: false, min: 0, max: 1.06 * Math.max(unit, peakOf(plan)) },
      hooks: { setCursor: [followPointer] },
    },
    charts,
  );
}

/**
 * Returns the upper edge of each layer. `values` has one array for each layer, and then one for
 * each line.
 */
function stack(layers: readonly Layer[], values: readonly Float64Array[]): Float64Array[] {
  let top = new Float64Array(values[0]?.length ?? 0);
  return layers.map(({ isCapped }, layer) => {
    const cap = isCapped ? values[layers.length] : undefined;
    top = top.map((below, i) => {
      const sum = below + (values[layer]?.[i] ?? 0);
      return Math.min(sum, cap?.[i] ?? sum);
    });
    return top;
  });
}

/** Finds the highest point of the whole run, so that the axis stays still during zooming. */
function peakOf({ layers, lines }: StackPlan): number {
  // Capped layers are left out, because they cannot exceed the first line.
  const stacks = [layers.filter(({ isCapped }) => !isCapped), ...lines.map((each) => [each])];
  let peak = 0;
  for (const stacked of stacks) {
    const heightAt = (at: number): number =>
      stacked.reduce((sum, { steps }) => sum + steps.mean(at, at), 0);
    // The height of a stack changes only where one of its series does.
    for (const { steps } of stacked)
      peak = steps.at.reduce((max, at) => Math.max(max, heightAt(at)), peak);
  }
  return peak;
}

/** The vertical axis. Its ticks are 1, 2, 5, 10, 20, ... units and at least 30 pixels apart. */
function amountAxis(theme: Theme, { render, unit }: StackPlan): uPlot.Axis {
  const powers = Array.from({ length: 17 }, (_, exponent) => unit * 10 ** exponent);
  return {
    ...axisStyle(theme),
    size: fitLabels,
    space: 30,
    incrs: powers.flatMap((power) => [power, 2 * power, 5 * power]),
    values: (_, splits) => splits.map(render),
  };
}

/** With `align: 1`, each value lasts until the next one. */
const stepped = uPlot.paths.stepped?.({ align: 1 });
const stepSeries: uPlot.Series = { ...(stepped && { paths: stepped }), points: { show: false } };
/** The dash pattern of each look of a line, in pixels. An empty one is solid. */
const dashes = { line: [], striped: [], dashed: [8, 5], dotted: [2, 3] };

/** The uPlot style of a line. Its colour is a function, so that it follows the theme. */
function lineSeries(theme: Theme, { colour, look = "line" }: Entry): uPlot.Series {
  return { ...stepSeries, stroke: () => theme.colour(colour), width: 1.5, dash: dashes[look] };
}

function areaSeries(theme: Theme, { colour, look }: Entry): uPlot.Series {
  return {
    ...stepSeries,
    width: 0,
    fill: (chart) =>
      look === "striped"
        ? stripes(chart.ctx, theme.colour(colour), theme.colour("--paper"))
        : theme.colour(colour),
  };
}

/** Returns a fill of diagonal stripes, or plain `ink` if the browser cannot make the pattern. */
function stripes(
  target: CanvasRenderingContext2D,
  ink: string,
  paper: string,
): CanvasPattern | string {
  const size = Math.round(6 * devicePixelRatio);
  const canvas = document.createElement("canvas");
  canvas.width = size;
  canvas.height = size;
  const context = canvas.getContext("2d");
  if (context === null) return ink;
  context.fillStyle = paper;
  context.fillRect(0, 0, size, size);
  context.fillStyle = ink;
  for (let y = 0; y < size; y++) {
    for (let x = 0; x < size; x++) if ((x + y) % size < size / 3) context.fillRect(x, y, 1, 1);
  }
  return target.createPattern(canvas, "repeat") ?? ink;
}
