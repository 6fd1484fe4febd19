import { make } from "../dom.js";

/** A small table without search or sorting. The first cell of each row is its heading. */
export function plainTable(
  titles: readonly string[],
  rows: readonly (readonly (Node | string)[])[],
): HTMLElement {
  const head = make("tr", {}, ...titles.map((title) => make("th", { scope: "col" }, title)));
  const body = rows.map(([name = "", ...cells]) =>
    make("tr", {}, textCell("th", name), ...cells.map((cell) => make("td", {}, cell))),
  );
  const table = make("table", {}, make("thead", {}, head), make("tbody", {}, ...body));
  return make("div", { class: "wide" }, table);
}

/** A cell of text. A long one wraps, at a width that the style sheet derives from its length. */
export function textCell(tag: "th" | "td", content: Node | string): HTMLElement {
  const cell = make(tag, { class: "text", ...(tag === "th" && { scope: "row" }) }, content);
  const { length } = cell.textContent;
  cell.classList.toggle("wrapped", length > 16);
  cell.style.setProperty("--length", `${length}ch`);
  return cell;
}
