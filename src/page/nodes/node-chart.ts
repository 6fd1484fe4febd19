import type uPlot from "uplot";
import type { PageData } from "../../report/page/page-data.js";
import { make } from "../dom.js";
import type { Selection } from "../selection.js";
import type { PanZoom } from "../time/pan-zoom.js";
import { type ChartContext, type ChartPlan, timeChart } from "../time/time-chart.js";
import { describeBar } from "./describe-bar.js";
import { domainAxis, drawDomainBorders } from "./domains.js";
import { barAt, outlineJob, spanOfJob } from "./look-up.js";
import { nodeAxis } from "./node-axis.js";
import { type NodeBars, nodeOf } from "./node-bars.js";
import type { Picture } from "./picture.js";
import { Rows } from "./rows.js";
import { Tooltip } from "./tooltip.js";
import { firstVisible, stepFrom } from "./walk.js";

const axesHeight = 50;

/** A timeline with one row per node and one bar per allocation. */
export class NodeChart {
  private readonly rows: Rows;
  private readonly chart: uPlot;
  private readonly tooltip: Tooltip;
  private readonly announcement = make("p", { class: "unseen", role: "status" });
  /** The bar under the pointer or keyboard cursor. */
  private bar: number | undefined;
  private pressedAt = 0;

  constructor(
    private readonly host: HTMLElement,
    private readonly data: PageData,
    private readonly bars: NodeBars,
    private readonly picture: Picture,
    private readonly charts: ChartContext,
    private readonly selection: Selection,
  ) {
    this.rows = new Rows(bars.nodes);
    this.chart = timeChart(host, this.plan(), charts);
    this.tooltip = new Tooltip(this.chart.over);
    host.append(this.announcement);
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
    over.addEventListener("click", (event) => {
      const x = event.clientX - over.getBoundingClientRect().left;
      if (!this.endsDrag(event)) onSeek(this.chart.posToVal(x, "x"));
    });
  }

  private endsDrag({ clientX, clientY }: MouseEvent): boolean {
    return Math.abs(clientX + clientY - this.pressedAt) >= 5;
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
      yShown: () => ({ min: this.rows.top, max: this.rows.bottom }),
      hooks: { draw: [(chart) => this.draw(chart)] },
      panZoom: this.panZoom(),
      onKey: (key, shift) => !shift && this.walk(key),
    };
  }

  private panZoom(): PanZoom {
    const { view } = this.charts;
    const { rows } = this;
    return {
      get isWhole() {
        return view.isWhole && rows.isWhole;
      },
      zoom: (factor, x, y) => {
        rows.zoom(factor, y);
        view.zoom(factor, x);
      },
      pan: (x, y) => {
        rows.pan(y);
        view.pan(x);
      },
      showAll: () => {
        rows.showAll();
        view.showAll();
      },
    };
  }

  private draw(chart: uPlot): void {
    const { view, theme } = this.charts;
    const { top, bottom } = this.rows;
    const part = { from: view.from, to: view.to, top, bottom };
    this.picture.draw(chart.ctx, chart.bbox, part, devicePixelRatio);
    drawDomainBorders(chart, this.data.head, this.rows, theme);
    const job = this.bar === undefined ? this.selection.job : this.bars.job[this.bar];
    if (job === undefined) return;
    chart.ctx.strokeStyle = theme.colour("--ink");
    chart.ctx.lineWidth = 2 * devicePixelRatio;
    outlineJob(chart.ctx, chart.bbox, part, this.bars, job);
  }

  private listen(): void {
    const { over } = this.chart;
    over.addEventListener("pointerdown", ({ clientX, clientY }) => {
      this.pressedAt = clientX + clientY;
    });
    over.addEventListener("pointermove", (event) => this.point(event));
    over.addEventListener("pointerleave", () => this.reach(undefined));
    over.addEventListener("click", (event) => {
      this.point(event);
      if (!this.endsDrag(event)) this.choose();
    });
    this.host.addEventListener("focusout", () => this.reach(undefined));
    this.selection.onChange((where) => {
      if (where === "chart") this.showJob();
      else this.chart.redraw(false);
    });
  }

  /** Looks up what is under the pointer. */
  private point({ clientX, clientY }: MouseEvent): void {
    const { left, top, width, height } = this.chart.over.getBoundingClientRect();
    const { from, to } = this.charts.view;
    const x = (clientX - left) / width;
    const y = (clientY - top) / height;
    const row = this.rows.top + y * (this.rows.bottom - this.rows.top);
    const bar = barAt(this.bars, row, from + x * (to - from), (3 / width) * (to - from));
    this.reach(bar);
    if (bar !== undefined) {
      this.tooltip.show(describeBar(this.data, this.bars, bar), clientX - left, clientY - top);
    }
  }

  private reach(bar: number | undefined): void {
    if (bar === undefined) this.tooltip.hide();
    if (bar === this.bar) return;
    this.bar = bar;
    this.chart.redraw(false);
  }

  /** Handles a key; false if it has no function here. */
  private walk(key: string): boolean {
    if (key === "Escape") {
      this.reach(undefined);
      return true;
    }
    if (key === "Enter") {
      this.choose();
      return true;
    }
    if (!key.startsWith("Arrow")) return false;
    const { bars, rows, charts } = this;
    const next =
      this.bar === undefined
        ? firstVisible(bars, rows.top, charts.view.from)
        : stepFrom(bars, this.bar, key);
    if (next !== undefined) this.goTo(next);
    return true;
  }

  /** Scrolls to a bar and announces it. */
  private goTo(bar: number): void {
    const { view } = this.charts;
    const [from, to] = [this.bars.from[bar] ?? 0, this.bars.to[bar] ?? 0];
    const length = view.to - view.from;
    const node = nodeOf(this.bars, bar);
    this.rows.reveal(node);
    if (to < view.from || from > view.to) view.show(from - length / 4, from + (3 * length) / 4);
    else view.show(view.from, view.to);
    this.reach(bar);
    const lines = describeBar(this.data, this.bars, bar);
    this.announcement.textContent = lines.join(", ");
    const { clientWidth, clientHeight } = this.chart.over;
    const x = (Math.max(from, view.from) - view.from) / (view.to - view.from);
    const y = (node + 1 - this.rows.top) / (this.rows.bottom - this.rows.top);
    this.tooltip.show(lines, x * clientWidth, y * clientHeight - 8);
  }

  /** Shows the bar's job in the job table. */
  private choose(): void {
    if (this.bar !== undefined) this.selection.pick(this.bars.job[this.bar], "table");
  }

  private showJob(): void {
    const { job } = this.selection;
    const span = job === undefined ? undefined : spanOfJob(this.bars, job);
    if (span === undefined) return;
    const margin = Math.max(1000, (span.to - span.from) / 2);
    this.rows.reveal(nodeOf(this.bars, span.first));
    this.charts.view.show(span.from - margin, span.to + margin);
    this.host.scrollIntoView({ block: "center" });
  }
}
