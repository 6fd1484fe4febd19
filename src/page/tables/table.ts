import { make } from "../dom.js";
import { renderPlural } from "../format.js";
import { type Key, sortRows } from "./sorting.js";

/** A column of a table. */
export interface Column {
  readonly title: string;
  /** A CSS grid track size. */
  readonly width: string;
  readonly isNumber?: boolean;
  readonly text: (row: number) => string;
  readonly key: Key;
}

/** The content of a table. */
export interface TablePlan {
  /** The name of a row, such as "job". */
  readonly noun: string;
  readonly rows: number;
  readonly columns: readonly Column[];
  /** Creates the row filter for a search text. */
  readonly filterFor: (words: string) => (row: number) => boolean;
  /** If set, the first cell is a button with this handler. */
  readonly onPick?: (row: number) => void;
}

const rowHeight = 34;
const maxVisibleRows = 15;
/** Browsers limit the height of an element. */
const maxHeight = 15_000_000;

/** A searchable, sortable table that renders only its visible rows. */
export class Table {
  private rows: Uint32Array;
  private readonly all: Uint32Array;
  private readonly body = make("div", { class: "rows", tabindex: "0", role: "rowgroup" });
  private readonly space = make("div", { class: "space", role: "presentation" });
  private readonly count = make("output", { class: "hint" });
  private readonly grid: HTMLElement;
  private readonly heads: readonly HTMLElement[];
  private sorted: { column: Column; direction: 1 | -1 } | undefined;
  private words = "";
  private picked: number | undefined;
  private isDue = false;

  constructor(
    host: HTMLElement,
    private readonly plan: TablePlan,
  ) {
    this.all = Uint32Array.from({ length: plan.rows }, (_, row) => row);
    this.rows = this.all;
    this.heads = plan.columns.map((column) => this.headOf(column));
    const head = make("div", { class: "row head", role: "row" }, ...this.heads);
    this.grid = make("div", { class: "table", role: "table", "aria-label": `All ${plan.noun}s` });
    this.grid.style.setProperty("--tracks", plan.columns.map(({ width }) => width).join(" "));
    this.body.append(this.space);
    this.grid.append(make("div", { role: "rowgroup" }, head), this.body);
    host.append(this.search(), make("div", { class: "wide" }, this.grid));
    this.body.addEventListener("scroll", () => this.drawSoon());
    this.show();
  }

  /** Highlights a row and scrolls to it, even if the search had hidden it. */
  reveal(row: number): void {
    this.picked = row;
    if (!this.rows.includes(row)) this.look("");
    const at = this.rows.indexOf(row);
    const { clientHeight, scrollHeight } = this.body;
    const middle = (at + 0.5) / Math.max(1, this.rows.length);
    this.body.scrollTop = middle * scrollHeight - clientHeight / 2;
    this.draw();
    this.grid.scrollIntoView({ block: "center" });
    this.body.focus({ preventScroll: true });
  }

  private search(): HTMLElement {
    const { noun } = this.plan;
    const input = make("input", {
      type: "search",
      placeholder: `Find a ${noun}`,
      spellcheck: "false",
    });
    input.setAttribute("aria-label", `Find a ${noun}`);
    let waiting = 0;
    input.addEventListener("input", () => {
      clearTimeout(waiting);
      waiting = window.setTimeout(() => this.look(input.value), 120);
    });
    return make("div", { class: "controls" }, input, this.count);
  }

  private look(words: string): void {
    this.words = words.trim().toLowerCase();
    this.show();
  }

  private headOf(column: Column): HTMLElement {
    const sort = make("button", { type: "button" }, column.title);
    const head = make(
      "div",
      { role: "columnheader", class: column.isNumber ? "number" : "" },
      sort,
    );
    sort.addEventListener("click", () => {
      const again = this.sorted?.column === column;
      // Numeric columns sort descending first.
      const first = column.isNumber ? -1 : 1;
      const direction = again && this.sorted?.direction === first ? (first === 1 ? -1 : 1) : first;
      this.sorted = { column, direction };
      for (const each of this.heads) each.removeAttribute("aria-sort");
      head.setAttribute("aria-sort", direction === 1 ? "ascending" : "descending");
      this.show();
    });
    return head;
  }

  /** Filters and sorts the rows. */
  private show(): void {
    const { plan, sorted, words } = this;
    const found = words === "" ? this.all : this.all.filter(plan.filterFor(words));
    this.rows = sorted === undefined ? found : sortRows(found, sorted.column.key, sorted.direction);
    const { length } = this.rows;
    const all = renderPlural(plan.rows, plan.noun);
    this.count.textContent = words === "" ? all : `${renderPlural(length, plan.noun)} of ${all}`;
    this.grid.setAttribute("aria-rowcount", String(length + 1));
    this.space.style.height = `${Math.min(length * rowHeight, maxHeight)}px`;
    this.body.style.height = `${Math.min(Math.max(length, 1), maxVisibleRows) * rowHeight + 2}px`;
    this.body.scrollTop = 0;
    this.draw();
  }

  private drawSoon(): void {
    if (this.isDue) return;
    this.isDue = true;
    requestAnimationFrame(() => {
      this.isDue = false;
      this.draw();
    });
  }

  /** Renders the visible rows. */
  private draw(): void {
    const { rows, body } = this;
    const height = Math.min(rows.length * rowHeight, maxHeight);
    const scrollable = Math.max(1, height - body.clientHeight);
    const hidden = Math.max(0, rows.length * rowHeight - body.clientHeight);
    // If the height is capped, the scroll position maps proportionally to the rows.
    const above = (Math.min(body.scrollTop, scrollable) / scrollable) * hidden;
    const first = Math.max(0, Math.floor(above / rowHeight) - 2);
    const offset = body.scrollTop - above;
    const made = Array.from(rows.subarray(first, first + maxVisibleRows + 5), (row, i) =>
      this.rowOf(row, first + i, (first + i) * rowHeight + offset),
    );
    this.space.replaceChildren(...made);
  }

  private rowOf(row: number, index: number, top: number): HTMLElement {
    const { columns, onPick } = this.plan;
    const cells = columns.map((column, i) => {
      const text = column.text(row);
      const cell = make("div", {
        role: "cell",
        title: text,
        class: column.isNumber ? "number" : "",
      });
      if (i > 0 || onPick === undefined) cell.append(text);
      else {
        const link = make("button", { type: "button", class: "link" }, text);
        link.addEventListener("click", () => onPick(row));
        cell.append(link);
      }
      return cell;
    });
    const element = make("div", { class: "row", role: "row", "aria-rowindex": String(index + 2) });
    element.classList.toggle("picked", row === this.picked);
    element.style.top = `${top}px`;
    element.append(...cells);
    return element;
  }
}
