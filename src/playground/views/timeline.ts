import type { Millis } from "../../core/base/time.js";
import { hues, paintByRank } from "../../report/browser/colours.js";
import { find, make } from "../../report/browser/dom.js";
import { nodeBars } from "../../report/browser/nodes/node-bars.js";
import { NodeChart } from "../../report/browser/nodes/node-chart.js";
import { markLegend } from "../../report/browser/nodes/nodes-section.js";
import { Picture } from "../../report/browser/nodes/picture.js";
import { Selection } from "../../report/browser/selection.js";
import type { Theme } from "../../report/browser/theme.js";
import { View } from "../../report/browser/time/view.js";
import type { Run } from "../messages.js";

/** The report's chart of allocations by node, with a time cursor. */
export class Timeline {
  private readonly lifetime = new AbortController();
  private readonly cursor = make("div", { class: "cursor" });
  private readonly view: View;
  private at: Millis = 0;

  constructor(
    { page, times }: Run,
    theme: Theme,
    actions: { select(job: string | undefined): void; seek(at: Millis): void },
  ) {
    const { head, columns } = page;
    const { signal } = this.lifetime;
    const bars = nodeBars(columns);
    const view = new View(Math.max(1000, times.at(-1) ?? 0), head.beginsAt, bars);
    this.view = view;
    const colours = paintByRank((job) => job % hues, head.jobs.length);
    const picture = new Picture(bars, theme, colours, signal);
    const selection = new Selection();
    const host = make("div");
    find("timeline").replaceChildren(host, markLegend(bars));
    const chart = new NodeChart(host, page, bars, picture, { view, theme, signal }, selection);
    chart.addCursor(this.cursor, (at) => actions.seek(at));
    selection.onChange(() => actions.select(head.jobs[selection.job ?? -1]));
    view.onChange(() => this.moveCursor(this.at));
  }

  moveCursor(at: Millis): void {
    const { from, to } = this.view;
    this.at = at;
    this.cursor.hidden = at < from || at > to;
    this.cursor.style.left = `${(100 * (at - from)) / (to - from)}%`;
  }

  /** Removes the chart and its listeners. */
  destroy(): void {
    this.lifetime.abort();
  }
}
