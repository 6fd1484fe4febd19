import { button, make } from "../dom.js";
import { renderInstant, renderTime } from "../format.js";
import type { TimeWindow } from "./time-window.js";

/** Fills the toolbar that shows and changes the time window. */
export function fillToolbar(bar: HTMLElement, window: TimeWindow): void {
  const shown = make("output", { class: "shown" });
  const all = button("Whole run", () => window.showAll());
  const show = () => {
    const { from, to, calendarStartAt } = window;
    const length = renderTime(to - from);
    const part = make(
      "span",
      { class: "pan" },
      `, from ${renderInstant(calendarStartAt, from)} to ${renderInstant(calendarStartAt, to)}`,
    );
    if (window.isWhole) shown.replaceChildren(`The whole run: ${length}`);
    else shown.replaceChildren(`${length} of ${renderTime(window.end)}`, part);
    all.disabled = window.isWhole;
  };
  window.onChange(show);
  show();
  bar.append(
    shown,
    button("◂", () => window.pan(-0.3), { class: "pan", "aria-label": "Earlier" }),
    button("▸", () => window.pan(0.3), { class: "pan", "aria-label": "Later" }),
    button("−", () => window.zoom(2), { "aria-label": "Zoom out" }),
    button("+", () => window.zoom(0.5), { "aria-label": "Zoom in" }),
    all,
  );
  bar.hidden = false;
}
