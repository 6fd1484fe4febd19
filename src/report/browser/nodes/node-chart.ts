// The interactive timeline of a report: time runs to the right, each node has a row, and each
// allocation is a bar. The library uPlot draws only the axes. `Picture` paints the bars, and this
// file adds what reacts to the user:
// - Pointing at a bar highlights it, which outlines all bars of its job, and shows a tooltip.
// - The arrow keys move the highlight from bar to bar.
// - A click or Enter selects the bar's job, and shows it in the job table.
// - Selecting a job in that table zooms the chart to the job's bars.

import type uPlot from "uplot";
import type { PageData } from "../../page/page-data.js";
import { make } from "../dom.js";
import type { Selection } from "../selection.js";
import { type ChartContext, type ChartPlan, timeChart } from "../time/time-chart.js";
import { describeBar } from "./describe-bar.js";
import { domainAxis, drawDomainBorders } from "./domains.js";
import { barAt, outlineJob } from "./look-up.js";
import { nodeAxis } from "./node-axis.js";
import { barsOfJob, type NodeBars, nodeOf } from "./node-bars.js";
import type { Picture } from "./picture.js";
import { rowOf } from "./raster.js";
import type { Rows } from "./rows.js";
import { Tooltip } from "./tooltip.js";
import { firstVisible, stepFrom } from "./walk.js";

/** The height that the time axis and the padding add to the rows, in CSS pixels. */
const axesHeight = 50;
/** The pointer hits a bar from this many pixels away. */
const slackPixels = 3;

/** The node timeline of a report or of the playground. */
export class NodeChart {
  private readonly rows: Rows;
  private readonly chart: uPlot;
  private readonly tooltip: Tooltip;
  /** Text below the chart that describes the bar reached by keyboard or from the job table. */
  private readonly caption = make("p", { class: "hint", role: "status" });
  /** The highlighted bar, at the pointer or the keyboard cursor; undefined if there is none. */
  private bar: number | undefined;
  /** The sum of x and y where the pointer was last pressed. It tells a click from a drag. */
  private pressPosition = 0;
  /**
   * How long a click waits before it acts. A click scrolls the page to the job table, which must
   * not happen if it is the first half of a double click, which zooms out.
   */
  private clickDelayMs = 300;
  private clickTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly host: HTMLElement,
    private readonly data: PageData,
    private readonly bars: NodeBars,
    private readonly picture: Picture,
    private readonly charts: ChartContext,
    private readonly selection: Selection,
  ) {
    this.rows = charts.view.rows;
    this.chart = timeChart(host, this.plan(), charts);
    this.tooltip = new Tooltip(this.chart.over);
    host.append(this.caption);
    this.listen();
  }

  /** Redraws after a colour change. Here and below, `false` lets uPlot reuse its cached paths. */
  redraw(): void {
    this.chart.redraw(false);
  }

  /**
   * Lays a time cursor over the plot, for the playground, and calls `onSeek` with the time under
   * each click. Clicks then select a job without delay.
   */
  addCursor(cursor: HTMLElement, onSeek: (at: number) => void): void {
    const { over } = this.chart;
    over.append(cursor);
    this.clickDelayMs = 0;
    over.addEventListener("click", (event) => {
      const x = event.clientX - over.getBoundingClientRect().left;
      if (!this.endsDrag(event)) onSeek(this.chart.posToVal(x, "x"));
    });
  }

  private endsDrag({ clientX, clientY }: MouseEvent): boolean {
    return Math.abs(clientX + clientY - this.pressPosition) >= 5;
  }

  private plan(): ChartPlan {
    const { theme, view } = this.charts;
    const { head } = this.data;
    const { nodes, domains } = head;
    return {
      label:
        `Allocations on ${nodes.length} nodes. ` +
        "Arrow keys go from bar to bar, Enter shows the job.",
      height: this.rows.height + axesHeight,
      // uPlot gets one empty series over the whole run, because `draw` paints the content.
      dataIn: () => [
        [0, view.end],
        [null, null],
      ],
      series: [{}],
      yAxes: [
        nodeAxis(theme, nodes, this.rows),
        ...(domains.length > 0 ? [domainAxis(theme, head, this.rows)] : []),
      ],
      // With `dir: -1`, the first node is at the top.
      yScale: { dir: -1, auto: false, min: this.rows.top, max: this.rows.bottom },
      hasNodes: true,
      hooks: { draw: [(chart) => this.draw(chart)] },
      // With Shift, the arrow keys are left to `timeChart`, which pans.
      onKey: (key, shift) => !shift && this.handleKey(key),
    };
  }

  private draw(chart: uPlot): void {
    const { view, theme } = this.charts;
    const { top, bottom } = this.rows;
    const viewport = { from: view.from, to: view.to, top, bottom };
    this.picture.draw(chart.ctx, chart.bbox, viewport, devicePixelRatio);
    drawDomainBorders(chart, this.data.head, this.rows, theme);
    const job = this.bar === undefined ? this.selection.job : this.bars.job[this.bar];
    if (job === undefined) return;
    // uPlot caches the styles that it has set, so they must be restored.
    chart.ctx.save();
    chart.ctx.strokeStyle = theme.colour("--ink");
    chart.ctx.lineWidth = 2 * devicePixelRatio;
    outlineJob(chart.ctx, chart.bbox, viewport, this.bars, job);
    chart.ctx.restore();
  }

  private listen(): void {
    const { over } = this.chart;
    over.addEventListener("pointerdown", ({ clientX, clientY }) => {
      this.pressPosition = clientX + clientY;
      clearTimeout(this.clickTimer);
    });
    over.addEventListener("pointermove", (event) => this.followPointer(event));
    over.addEventListener("pointerleave", () => this.highlight(undefined));
    over.addEventListener("click", (event) => {
      this.followPointer(event);
      const { bar } = this;
      // `detail` counts consecutive clicks, so above 1 this is a double click.
      if (this.endsDrag(event) || event.detail > 1) return;
      this.clickTimer = setTimeout(() => this.showInTable(bar), this.clickDelayMs);
    });
    this.host.addEventListener("focusout", () => this.highlight(undefined));
    this.charts.view.onChange(() => this.tooltip.hide());
    this.selection.onChange((where) => {
      if (where === "chart") this.showSelectedJob();
      else this.chart.redraw(false);
    });
  }

  private followPointer({ clientX, clientY }: MouseEvent): void {
    const { left, top, width, height } = this.chart.over.getBoundingClientRect();
    const { bars, rows } = this;
    const { from, to } = this.charts.view;
    const msPerPixel = (to - from) / width;
    const rowsPerPixel = (rows.bottom - rows.top) / height;
    const at = from + (clientX - left) * msPerPixel;
    const row = rows.top + (clientY - top) * rowsPerPixel;
    // With thousands of nodes, a row is too thin to aim at: the slack covers half a row or more. A
    // bar of the selected job that is within the slack then takes precedence over the bar exactly
    // under the pointer.
    const selected = slackPixels * rowsPerPixel < 0.5 ? [] : barsOfJob(bars, this.selection.job);
    const isNear = (bar: number): boolean =>
      Math.abs(nodeOf(bars, bar) + 0.5 - row) <= slackPixels * rowsPerPixel &&
      (bars.from[bar] ?? 0) <= at &&
      at <= (bars.to[bar] ?? 0);
    const filled = 1 - rowOf({ height, ratio: 1 }, rows).gap * rowsPerPixel;
    const bar = selected.find(isNear) ?? barAt(bars, row, at, slackPixels * msPerPixel, filled);
    this.highlight(bar);
    if (bar !== undefined) {
      this.tooltip.show(describeBar(this.data, this.bars, bar), clientX - left, clientY - top);
    }
  }

  private highlight(bar: number | undefined): void {
    if (bar === undefined) this.tooltip.hide();
    if (bar === this.bar) return;
    this.bar = bar;
    this.chart.redraw(false);
  }

  private handleKey(key: string): boolean {
    if (key === "Escape") {
      this.highlight(undefined);
      return true;
    }
    if (key === "Enter") {
      this.showInTable(this.bar);
      return true;
    }
    if (!key.startsWith("Arrow")) return false;
    const { bars, rows, charts } = this;
    const next =
      this.bar === undefined
        ? firstVisible(bars, rows.top, charts.view.from)
        : stepFrom(bars, this.bar, key);
    // The key still counts as handled, so that the chart does not pan.
    if (next === undefined) return true;
    this.goTo(next);
    // The view reports its change in the next frame, which hides the tooltip. So the tooltip is
    // shown after that, unless the highlight has moved on.
    requestAnimationFrame(() => this.bar === next && this.showTooltipAt(next));
    return true;
  }

  /** Scrolls a bar into view, highlights it, and describes it in the caption for screen readers. */
  private goTo(bar: number): void {
    const { view } = this.charts;
    const from = this.bars.from[bar] ?? 0;
    const to = this.bars.to[bar] ?? 0;
    const length = view.to - view.from;
    this.rows.reveal(nodeOf(this.bars, bar));
    // A bar outside the visible period gets its start a quarter from the left edge. Otherwise the
    // same period is shown again, which redraws the chart in case the rows have moved.
    if (to < view.from || from > view.to) view.show(from - length / 4, from + (3 * length) / 4);
    else view.show(view.from, view.to);
    this.highlight(bar);
    this.caption.textContent = describeBar(this.data, this.bars, bar).join(", ");
  }

  /** Shows a bar's tooltip to the right of the bar, or to its left if there is no space. */
  private showTooltipAt(bar: number): void {
    const { view } = this.charts;
    const lines = describeBar(this.data, this.bars, bar);
    const { clientWidth, clientHeight } = this.chart.over;
    const xOf = (at = 0) => (clientWidth * (at - view.from)) / (view.to - view.from);
    // The bottom edge of the bar's row, as a fraction of the plot's height.
    const y = (nodeOf(this.bars, bar) + 1 - this.rows.top) / (this.rows.bottom - this.rows.top);
    this.tooltip.show(
      lines,
      xOf(this.bars.to[bar]),
      y * clientHeight - 8,
      xOf(this.bars.from[bar]),
    );
  }

  private showInTable(bar: number | undefined): void {
    if (bar !== undefined) this.selection.pick(this.bars.job[bar], "table");
  }

  private showSelectedJob(): void {
    const { bars } = this;
    const jobBars = barsOfJob(bars, this.selection.job);
    const first = jobBars[0];
    const last = jobBars.at(-1);
    // A job that never ran has no bars.
    if (first === undefined || last === undefined) return;
    const from = jobBars.reduce((least, bar) => Math.min(least, bars.from[bar] ?? 0), Infinity);
    const to = jobBars.reduce((most, bar) => Math.max(most, bars.to[bar] ?? 0), 0);
    const top = nodeOf(bars, first);
    const bottom = nodeOf(bars, last) + 1;
    const marginMs = Math.max(1000, to - from);
    const marginRows = (bottom - top) / 20;
    this.rows.show(top - marginRows, bottom + marginRows);
    this.charts.view.show(from - marginMs, to + marginMs);
    this.chart.root.parentElement?.focus({ preventScroll: true });
    this.goTo(first);
    this.host.scrollIntoView({ block: "center" });
  }
}
