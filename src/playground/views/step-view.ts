import type { Millis } from "../../core/base/time.js";
import { hueName, hues } from "../../report/browser/colours.js";
import { button, find, make } from "../../report/browser/dom.js";
import { renderCount } from "../../report/browser/format.js";
import { plainTable } from "../../report/browser/tables/plain-table.js";
import type { PageData } from "../../report/page/page-data.js";
import { findJob, renderCourse } from "../job-times.js";
import type { Excerpt, Inspection, Message, NodeView, Offer } from "../messages.js";

interface Actions {
  select(job: string): void;
  accept(offer: Offer): void;
}

/** Shows the pending jobs, nodes, queues and messages at the cursor. */
export function showStep(page: PageData, at: Millis, step: Inspection, actions: Actions): void {
  const { pending, nodes, queues, messages, job } = step;
  const focused = document.activeElement;
  const chartBottom = find("timeline").getBoundingClientRect().bottom;
  const indexes = new Map(page.head.jobs.map((id, index) => [id, index]));
  const jobButton = (id: string): HTMLElement =>
    button(id, () => actions.select(id), {
      title: id,
      "aria-pressed": String(id === job),
      style: `--own: var(${hueName((indexes.get(id) ?? 0) % hues)})`,
    });
  fillList("pending", pending, jobButton, "None at this time.");
  const longest = page.head.jobs.reduce((most, id) => Math.max(most, id.length), 0);
  find("nodes").style.setProperty("--length", `${longest}ch`);
  fillList("nodes", nodes, (node) => nodeTile(node, jobButton), "None at this time.");
  fillList("messages", messages, messageRow, "None: only a timer fired.");
  const titles = [`in ${page.head.summary.resource}`, "used", "pending", "guaranteed", "max"];
  find("queues").replaceChildren(plainTable(titles, queues.items), omitted(queues));
  find("job").replaceChildren(...describeJob(page, at, step, actions));
  // The pressed button has been replaced, and the keyboard continues at its result.
  if (focused?.isConnected === false) find("job").focus();
  keepChartAt(chartBottom);
}

/** Keeps the chart under the pointer, although the text above it has changed its height. */
function keepChartAt(bottom: number): void {
  const chart = find("timeline");
  const shift = (): number => chart.getBoundingClientRect().bottom - bottom;
  chart.style.paddingTop = "";
  if (!chart.matches(":hover")) return;
  scrollBy(0, shift());
  // The page cannot scroll above its top, so padding makes up the rest.
  chart.style.paddingTop = `${Math.max(0, -shift())}px`;
}

function fillList<Item>(
  id: string,
  list: Excerpt<Item>,
  render: (item: Item) => HTMLElement,
  empty: string,
): void {
  const note = list.total === 0 ? make("p", { class: "hint" }, empty) : omitted(list);
  find(id).replaceChildren(...list.items.map(render), note);
}

function omitted({ items, total }: Excerpt<unknown>): HTMLElement | string {
  const rest = total - items.length;
  return rest === 0 ? "" : make("p", { class: "hint" }, `and ${renderCount(rest)} more`);
}

function nodeTile(
  { name, isDown, notes, jobs }: NodeView,
  jobButton: (id: string) => HTMLElement,
): HTMLElement {
  const parts = jobs.map(({ id, share, isPlaceholder }) => {
    const part = jobButton(id);
    part.style.width = `${100 * share}%`;
    part.classList.toggle("placeholder", isPlaceholder);
    part.classList.toggle("narrow", share < 0.3);
    // These would be hundreds of tab stops. The keyboard reaches the same jobs in the chart.
    part.tabIndex = -1;
    return part;
  });
  const empty = make("span", {}, isDown ? "down" : "free");
  const placeholder = jobs.some(({ isPlaceholder }) => isPlaceholder) ? ["placeholder"] : [];
  return make(
    "div",
    { role: "group", "aria-label": name },
    name,
    make("div", { class: "capacity" }, ...(parts.length > 0 ? parts : [empty])),
    make("small", {}, [...notes, ...placeholder].join(" · ")),
  );
}

function messageRow({ from, summary, json }: Message): HTMLElement {
  const direction = make("b", { class: from }, from === "shim" ? "shim → core" : "core → shim");
  return make("details", {}, make("summary", {}, direction, " ", summary), make("pre", {}, json));
}

function describeJob(
  page: PageData,
  at: Millis,
  step: Inspection,
  actions: Actions,
): (HTMLElement | string)[] {
  const { job, isBackingOff, hasTimedOut, explanation, isSurplus, forecast, offers } = step;
  const times = findJob(page, job);
  if (job === undefined || times === undefined) return [];
  const { submittedAt, startedAt, endedAt } = times;
  let state = at < startedAt ? "has not started" : "has started";
  if (isBackingOff) state = "backs off before it is submitted again";
  if (at < submittedAt) state = "is not submitted yet";
  if (at >= endedAt) state = "has ended";
  if (hasTimedOut && (at < startedAt || isBackingOff))
    state = `timed out before all its placeholders were placed, and ${state}`;
  const jump = (label: string, until: Millis): HTMLElement | string =>
    until === at || until === Infinity
      ? ""
      : button(label, () => actions.accept({ label, until }), { class: "link" });
  const remedies = offers
    .filter(({ input, until }) => (input ?? until) !== undefined)
    .map((offer) => button(offer.label, () => actions.accept(offer)));
  let why = isSurplus ? `“${job}” runs. Why its surplus members wait` : `Why “${job}” waits`;
  if (step.isReplacing) why = `“${job}” is replacing its placeholders`;
  return [
    make("h3", {}, explanation ? why : `“${job}” ${state}`),
    explanation ? make("p", { id: "explanation" }, explanation) : "",
    forecast ? make("p", { id: "forecast" }, forecast) : "",
    remedies.length > 0 ? make("div", { id: "remedies", class: "bar" }, "Try:", ...remedies) : "",
    make(
      "p",
      { class: "hint bar" },
      renderCourse(page, job),
      jump("Go to its submission", submittedAt),
      jump("Go to its start", startedAt),
    ),
  ];
}
