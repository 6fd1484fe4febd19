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
import type { Rows } from "./rows.js";
import { Tooltip } from "./tooltip.js";
import { firstVisible, stepFrom } from "./walk.js";

const axesHeight = 50;
/** The pointer reaches a bar from this many pixels away. */
const slackPixels = 3;

/** A timeline with one row per node and one bar per allocation. */
export class NodeChart {
  private readonly rows: Rows;
  private readonly chart: uPlot;
  private readonly tooltip: Tooltip;
  /** Describes the bar that the keyboard or the job table has selected, without covering any. */
  private readonly caption = make("p", { class: "hint", role: "status" });
  /** The bar under the pointer or keyboard cursor. */
  private bar: number | undefined;
  private pressPosition = 0;
  /** A click scrolls the page to the job table, so it waits to see if it starts a double click. */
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

  /** Redraws after a colour change. */
  redraw(): void {
    this.chart.redraw(false);
  }

  /** Lays an element over the plot, and reports the time of each click. */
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
      dataIn: () => [
        [0, view.end],
        [null, null],
      ],
      series: [{}],
      yAxes: [
        nodeAxis(theme, nodes, this.rows),
        ...(domains.length > 0 ? [domainAxis(theme, head, this.rows)] : []),
      ],
      yScale: { dir: -1, auto: false, min: this.rows.top, max: this.rows.bottom },
      hasNodes: true,
      hooks: { draw: [(chart) => this.draw(chart)] },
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

  /** Looks up what is under the pointer. */
  private followPointer({ clientX, clientY }: MouseEvent): void {
    const { left, top, width, height } = this.chart.over.getBoundingClientRect();
    const { bars, rows } = this;
    const { from, to } = this.charts.view;
    const msPerPixel = (to - from) / width;
    const rowsPerPixel = (rows.bottom - rows.top) / height;
    const at = from + (clientX - left) * msPerPixel;
    const row = rows.top + (clientY - top) * rowsPerPixel;
    // Where rows are too thin to aim at, the selected job takes precedence over its neighbours.
    const selected = slackPixels * rowsPerPixel < 0.5 ? [] : barsOfJob(bars, this.selection.job);
    const isNear = (bar: number): boolean =>
      Math.abs(nodeOf(bars, bar) + 0.5 - row) <= slackPixels * rowsPerPixel &&
      (bars.from[bar] ?? 0) <= at &&
      at <= (bars.to[bar] ?? 0);
    const bar = selected.find(isNear) ?? barAt(bars, row, at, slackPixels * msPerPixel);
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

  /** Handles a key; false if it has no function here. */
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
    if (next === undefined) return true;
    this.goTo(next);
    // The view reports its change in the next frame, and that hides the tooltip.
    requestAnimationFrame(() => this.bar === next && this.showTooltipAt(next));
    return true;
  }

  /** Scrolls to a bar and announces it. */
  private goTo(bar: number): void {
    const { view } = this.charts;
    const from = this.bars.from[bar] ?? 0;
    const to = this.bars.to[bar] ?? 0;
    const length = view.to - view.from;
    this.rows.reveal(nodeOf(this.bars, bar));
    if (to < view.from || from > view.to) view.show(from - length / 4, from + (3 * length) / 4);
    else view.show(view.from, view.to);
    this.highlight(bar);
    this.caption.textContent = describeBar(this.data, this.bars, bar).join(", ");
  }

  private showTooltipAt(bar: number): void {
    const { view } = this.charts;
    const lines = describeBar(this.data, this.bars, bar);
    const { clientWidth, clientHeight } = this.chart.over;
    const xOf = (at = 0) => (clientWidth * (at - view.from)) / (view.to - view.from);
    const y = (nodeOf(this.bars, bar) + 1 - this.rows.top) / (this.rows.bottom - this.rows.top);
    this.tooltip.show(
      lines,
      xOf(this.bars.to[bar]),
      y * clientHeight - 8,
      xOf(this.bars.from[bar]),
    );
  }

  /** Shows the bar's job in the job table. */
  private showInTable(bar: number | undefined): void {
    if (bar !== undefined) this.selection.pick(this.bars.job[bar], "table");
  }

  /** Brings all bars of the selected job into view, and the keyboard to the first. */
  private showSelectedJob(): void {
    const { bars } = this;
    const jobBars = barsOfJob(bars, this.selection.job);
    const first = jobBars[0];
    const last = jobBars.at(-1);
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
