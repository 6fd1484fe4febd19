// The searchable, sortable table of a report, for its jobs and its queues. The table holds no data.
// A row is a number, and the caller's `TablePlan` gives the text and the sort key of each cell.
//
// A run can have hundreds of thousands of jobs, which is too many for the DOM. So the table keeps
// the matching row numbers in `rows`, and renders only one contiguous part of them.

import { button, make } from "../dom.js";
import { renderPlural } from "../format.js";
import { textCell } from "./plain-table.js";
import { type Key, sortRows } from "./sorting.js";

/** A column of a table. */
export interface Column {
  readonly title: string;
  /** Whether the cells are figures. A click on such a column first sorts it in descending order. */
  readonly isNumber?: boolean;
  readonly text: (row: number) => string;
  /** A short form of a cell. It replaces a very long text, which then opens on a click. */
  readonly summary?: (row: number) => string;
  readonly key: Key;
}

/** The content of a table. */
export interface TablePlan {
  /** What a row stands for, such as "job". */
  readonly noun: string;
  /** The number of rows. They are numbered from 0. */
  readonly rows: number;
  /** Whether a row is normally shown. Any other appears only through `reveal`. Default: all are. */
  readonly isListed?: (row: number) => boolean;
  readonly columns: readonly Column[];
  /** Creates the row filter for a search text, which is trimmed and in lower case. */
  readonly filterFor: (words: string) => (row: number) => boolean;
  /** Returns what a click on a row's first cell does. With an action, that cell is a button. */
  readonly actionOf?: (row: number) => (() => void) | undefined;
}

/** Rows are rendered this many at a time, which is more than the box shows. */
const batchSize = 25;
/** A cell with more characters than this is folded, if its column has a `summary`. */
const maxUnfoldedLength = 160;

/** A table that renders its rows as they are scrolled into view. */
export class Table {
  /** The rows that match the search, in their sorted order. */
  private rows: Uint32Array;
  /** All listed rows, in their original order. */
  private readonly all: Uint32Array;
  private readonly body = make("tbody", { class: "rows" });
  /** The scrolling container of the table. */
  private readonly box = make("div", { class: "wide long", tabindex: "0" });
  private readonly count = make("output", { class: "hint" });
  private readonly input = make("input", { type: "search", spellcheck: "false" });
  private readonly heads: readonly HTMLElement[];
  /** Undefined: the rows are in their original order. */
  private sorted: { column: Column; direction: 1 | -1 } | undefined;
  /** The position in `rows` of the first rendered row. */
  private first = 0;
  /** The row that `reveal` has highlighted. */
  private picked: number | undefined;

  constructor(
    host: HTMLElement,
    private readonly plan: TablePlan,
  ) {
    const { box, input } = this;
    this.all = Uint32Array.from({ length: plan.rows }, (_, row) => row).filter(
      plan.isListed ?? (() => true),
    );
    this.rows = this.all;
    this.heads = plan.columns.map((column) => this.headOf(column));
    const head = make("thead", {}, make("tr", { class: "head" }, ...this.heads));
    box.append(make("table", { "aria-label": `All ${plan.noun}s` }, head, this.body));
    box.addEventListener("scroll", () => this.extend());
    input.placeholder = `Find a ${plan.noun}`;
    input.setAttribute("aria-label", input.placeholder);
    let searchTimer = 0;
    input.addEventListener("input", () => {
      clearTimeout(searchTimer);
      searchTimer = window.setTimeout(() => this.show(), 120);
    });
    host.append(make("div", { class: "controls" }, input, this.count), box);
    this.show();
  }

  /** Highlights a row, and scrolls and moves the focus to it. Clears a search that hides it. */
  reveal(row: number): void {
    this.picked = row;
    if (!this.rows.includes(row)) {
      this.input.value = "";
      this.show(this.all.includes(row) ? [] : [row]);
    }
    this.first = Math.max(0, this.rows.indexOf(row) - batchSize);
    this.body.replaceChildren(...this.render(this.first, this.first + 2 * batchSize));
    const picked = this.body.querySelector(".picked");
    picked?.scrollIntoView({ block: "center" });
    picked?.querySelector("button")?.focus({ preventScroll: true });
  }

  /**
   * Creates a column's header cell. A click sorts by the column, and another reverses the order.
   */
  private headOf(column: Column): HTMLElement {
    const sort = make("button", { type: "button" }, column.title);
    const head = make("th", { scope: "col", class: column.isNumber ? "" : "text" }, sort);
    sort.addEventListener("click", () => {
      let direction: 1 | -1 = column.isNumber ? -1 : 1;
      if (this.sorted?.column === column) direction = this.sorted.direction === 1 ? -1 : 1;
      this.sorted = { column, direction };
      for (const each of this.heads) each.removeAttribute("aria-sort");
      head.setAttribute("aria-sort", direction === 1 ? "ascending" : "descending");
      this.show();
    });
    return head;
  }

  /**
   * Applies the search and the sort order, and renders the first rows.
   *
   * @param unlisted  rows to show in addition, although `isListed` excludes them
   */
  private show(unlisted: readonly number[] = []): void {
    const { plan, sorted } = this;
    const words = this.input.value.trim().toLowerCase();
    const listed = words === "" ? this.all : this.all.filter(plan.filterFor(words));
    const found = unlisted.length === 0 ? listed : Uint32Array.from([...unlisted, ...listed]);
    this.rows = sorted === undefined ? found : sortRows(found, sorted.column.key, sorted.direction);
    const { length } = this.rows;
    const all =
      renderPlural(this.all.length, plan.noun) +
      (unlisted.length === 0 ? "" : ", and the selected one");
    this.count.textContent = words === "" ? all : `${renderPlural(length, plan.noun)} of ${all}`;
    // Screen readers need the full number of rows, including the header.
    this.body.parentElement?.setAttribute("aria-rowcount", String(length + 1));
    this.first = 0;
    this.body.replaceChildren(...this.render(0, batchSize));
    this.box.scrollTop = 0;
  }

  /**
   * Renders more rows at whichever end the user has scrolled near. The rows that are already
   * rendered stay, so that none loses the focus.
   */
  private extend(): void {
    const { body, box, first } = this;
    const end = first + body.childElementCount;
    // Less than one boxful is left below the visible rows.
    if (box.scrollTop + 2 * box.clientHeight > box.scrollHeight)
      body.append(...this.render(end, end + batchSize));
    // Rows are missing above only after `reveal`.
    if (first === 0 || box.scrollTop > box.clientHeight / 2) return;
    // Keeping the distance to the bottom keeps the visible rows still while rows are added above.
    const below = box.scrollHeight - box.scrollTop;
    this.first = Math.max(0, first - batchSize);
    body.prepend(...this.render(this.first, first));
    box.scrollTop = box.scrollHeight - below;
  }

  /** Creates the elements for the positions `from` to just before `to` in `rows`. */
  private render(from: number, to: number): HTMLElement[] {
    return Array.from(this.rows.subarray(from, to), (row, i) => {
      const action = this.plan.actionOf?.(row);
      const cells = this.plan.columns.map((column, at) => {
        const text = column.text(row);
        if (at === 0)
          return textCell("th", action ? button(text, action, { class: "link" }) : text);
        if (column.summary && text.length > maxUnfoldedLength)
          return textCell(
            "td",
            make("details", {}, make("summary", {}, column.summary(row)), text),
          );
        return column.isNumber ? make("td", {}, text) : textCell("td", text);
      });
      const kind = row === this.picked ? "row picked" : "row";
      // `aria-rowindex` counts from 1, and the header is row 1.
      return make("tr", { class: kind, "aria-rowindex": String(from + i + 2) }, ...cells);
    });
  }
}
