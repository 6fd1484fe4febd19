import { button, make } from "../dom.js";
import { renderCount, renderInstant, renderTime } from "../format.js";
import { handleKey } from "./pan-zoom.js";
import type { View } from "./view.js";

/** Fills the toolbar that shows and changes the view. */
export function fillToolbar(bar: HTMLElement, view: View): void {
  const shown = make("output", { class: "shown" });
  const all = button("Whole run", () => view.showAll());
  const show = () => {
    const { from, to, calendarStartAt, rows } = view;
    const nodes = rows.isWhole
      ? ""
      : ` on ${renderCount(rows.bottom - rows.top)} of ${renderCount(rows.count)} nodes`;
    const length = renderTime(to - from);
    const part = make(
      "span",
      { class: "pan" },
      `, from ${renderInstant(calendarStartAt, from)} to ${renderInstant(calendarStartAt, to)}`,
    );
    if (view.isWhole) shown.replaceChildren(`The whole run: ${length}`);
    else shown.replaceChildren(`${length} of ${renderTime(view.end)}${nodes}`, part);
    // A button that is really disabled would lose the focus, and with it the keys.
    all.setAttribute("aria-disabled", String(view.isWhole));
  };
  view.onChange(show);
  show();
  bar.append(
    shown,
    button("◂", () => view.pan(-0.3), { class: "pan", "aria-label": "Earlier" }),
    button("▸", () => view.pan(0.3), { class: "pan", "aria-label": "Later" }),
    button("−", () => view.zoom(2), { "aria-label": "Zoom out" }),
    button("+", () => view.zoom(0.5), { "aria-label": "Zoom in" }),
    all,
  );
  bar.addEventListener("keydown", (event) => handleKey(event, view));
  bar.hidden = false;
}
