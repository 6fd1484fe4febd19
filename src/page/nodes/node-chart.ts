import type uPlot from "uplot";
import type { PageData } from "../../report/page/page-data.js";
import { make } from "../dom.js";
import type { Selection } from "../selection.js";
import type { Steered } from "../time/steer.js";
import { type ChartPlan, type Stage, timeChart } from "../time/time-chart.js";
import { describeBar } from "./describe-bar.js";
import { domainAxis, drawDomainBorders } from "./domains.js";
import { barAt, outlineJob, spanOfJob } from "./look-up.js";
import { nodeAxis } from "./node-axis.js";
import { type NodeBars, nodeOf } from "./node-bars.js";
import type { Picture } from "./picture.js";
import { Rows } from "./rows.js";
import { Tip } from "./tip.js";
import { firstInSight, stepFrom } from "./walk.js";

const axesHeight = 50;

/** Nodes over time, with a bar for each stay. */
export class NodeChart {
  private readonly rows: Rows;
  private readonly chart: uPlot;
  private readonly tip: Tip;
  private readonly said = make("p", { class: "unseen", role: "status" });
  /** The bar under the pointer, or that the keys have reached. */
  private bar: number | undefined;
  private pressedAt = 0;

  constructor(
    private readonly host: HTMLElement,
    private readonly data: PageData,
    private readonly bars: NodeBars,
    private readonly picture: Picture,
    private readonly stage: Stage,
    private readonly selection: Selection,
  ) {
    this.rows = new Rows(bars.nodes);
    this.chart = timeChart(host, this.plan(), stage);
    this.tip = new Tip(this.chart.over);
    host.append(this.said);
    this.listen();
  }

  /** Draws it anew, as the picture has other colours. */
  redraw(): void {
    this.chart.redraw(false);
  }

  private plan(): ChartPlan {
    const { theme, window } = this.stage;
    const { head } = this.data;
    const { nodes, domains } = head;
    return {
      label:
        `Who ran where on ${nodes.length} nodes. ` +
        "Arrow keys go from bar to bar, Enter shows the job.",
      height: this.rows.height + axesHeight,
      dataIn: () => [
        [0, window.end],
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
      steered: this.steered(),
      onKey: (key, shift) => !shift && this.walk(key),
    };
  }

  private steered(): Steered {
    const { window } = this.stage;
    const { rows } = this;
    return {
      get isWhole() {
        return window.isWhole && rows.isWhole;
      },
      zoom: (factor, x, y) => {
        rows.zoom(factor, y);
        window.zoom(factor, x);
      },
      pan: (x, y) => {
        rows.pan(y);
        window.pan(x);
      },
      showAll: () => {
        rows.showAll();
        window.showAll();
      },
    };
  }

  private draw(chart: uPlot): void {
    const { window, theme } = this.stage;
    const { top, bottom } = this.rows;
    const part = { from: window.from, to: window.to, top, bottom };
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
      // Whoever has dragged the chart did not mean a bar.
      if (Math.abs(event.clientX + event.clientY - this.pressedAt) < 5) this.choose();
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
    const { from, to } = this.stage.window;
    const x = (clientX - left) / width;
    const y = (clientY - top) / height;
    const row = this.rows.top + y * (this.rows.bottom - this.rows.top);
    const bar = barAt(this.bars, row, from + x * (to - from), (3 / width) * (to - from));
    this.reach(bar);
    if (bar !== undefined) {
      this.tip.show(describeBar(this.data, this.bars, bar), clientX - left, clientY - top);
    }
  }

  private reach(bar: number | undefined): void {
    if (bar === undefined) this.tip.hide();
    if (bar === this.bar) return;
    this.bar = bar;
    this.chart.redraw(false);
  }

  /** Goes on by a key; false where it leads nowhere. */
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
    const { bars, rows, stage } = this;
    const next =
      this.bar === undefined
        ? firstInSight(bars, rows.top, stage.window.from)
        : stepFrom(bars, this.bar, key);
    if (next !== undefined) this.goTo(next);
    return true;
  }

  /** Brings a bar into sight and says what it is. */
  private goTo(bar: number): void {
    const { window } = this.stage;
    const [from, to] = [this.bars.from[bar] ?? 0, this.bars.to[bar] ?? 0];
    const length = window.to - window.from;
    const node = nodeOf(this.bars, bar);
    this.rows.reveal(node);
    if (to < window.from || from > window.to)
      window.show(from - length / 4, from + (3 * length) / 4);
    else window.show(window.from, window.to);
    this.reach(bar);
    const lines = describeBar(this.data, this.bars, bar);
    this.said.textContent = lines.join(", ");
    const { clientWidth, clientHeight } = this.chart.over;
    const x = (Math.max(from, window.from) - window.from) / (window.to - window.from);
    const y = (node + 1 - this.rows.top) / (this.rows.bottom - this.rows.top);
    this.tip.show(lines, x * clientWidth, y * clientHeight - 8);
  }

  /** Leads to the job of the bar in the table. */
  private choose(): void {
    if (this.bar !== undefined) this.selection.pick(this.bars.job[this.bar], "table");
  }

  private showJob(): void {
    const { job } = this.selection;
    const span = job === undefined ? undefined : spanOfJob(this.bars, job);
    if (span === undefined) return;
    const margin = Math.max(1000, (span.to - span.from) / 2);
    this.rows.reveal(nodeOf(this.bars, span.first));
    this.stage.window.show(span.from - margin, span.to + margin);
    this.host.scrollIntoView({ block: "center" });
  }
}
