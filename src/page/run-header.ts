import type { PageHead } from "../report/page/page-data.js";
import type { Summary } from "../report/summary.js";
import { make } from "./dom.js";
import { renderCount, renderDate, renderPercent, renderPlural, renderTime } from "./format.js";
import type { Theme } from "./theme.js";

/** Shows the run's settings and headline figures. */
export function fillHeader(host: HTMLElement, head: PageHead, theme: Theme): void {
  const { summary, beginsAt } = head;
  const { workload, nodes, capacity, resource, profile, startGate, seed } = summary;
  document.title = `${workload} · ganger`;
  const facts = [
    `${renderPlural(nodes, "node")} with ${renderCount(capacity)} ${resource}`,
    `profile ${profile}`,
    `start gate ${startGate}`,
    ...(beginsAt === null ? [] : [`from ${renderDate(beginsAt)} UTC`]),
    ...(seed === null ? [] : [`seed ${seed}`]),
  ];
  host.replaceChildren(
    make(
      "div",
      { class: "top" },
      make("span", { class: "brand" }, "ganger report"),
      theme.switch(),
    ),
    make("h1", {}, workload),
    make("ul", { class: "facts" }, ...facts.map((fact) => make("li", {}, fact))),
    make("dl", { class: "figures" }, ...figuresOf(summary)),
  );
}

function figuresOf({ utilisation, total, done, gangs, ...summary }: Summary): HTMLElement[] {
  const { busy, reserved, makespan, busyWhileSubmitting } = utilisation;
  const { wait, applications } = total;
  const headline = busyWhileSubmitting ?? busy;
  const undone = [
    ...(summary.rejected > 0 ? [`${renderCount(summary.rejected)} rejected`] : []),
    ...(summary.unfinished > 0 ? [`${renderCount(summary.unfinished)} unfinished`] : []),
  ];
  return [
    figure(
      busyWhileSubmitting === null ? "utilisation" : "utilisation during arrivals",
      renderPercent(headline),
      busyWhileSubmitting === null
        ? `${renderPercent(reserved)} allocated but idle`
        : `${renderPercent(busy)} over the makespan`,
      make("meter", { min: "0", max: "1", value: String(headline), "aria-hidden": "true" }),
    ),
    figure(
      "median wait",
      wait === null ? "–" : renderTime(wait.p50),
      wait === null
        ? "no job started"
        : `mean ${renderTime(wait.mean)}, p95 ${renderTime(wait.p95)}`,
    ),
    figure(
      `of ${renderPlural(applications, "job")} done`,
      renderCount(done),
      undone.join(", ") || "all finished",
    ),
    figure("makespan", renderTime(makespan), `longest wait ${renderTime(wait?.max ?? 0)}`),
    figure(
      "gangs timed out",
      renderCount(gangs.timedOut),
      `${renderPlural(total.gangs, "gang")} submitted`,
    ),
  ];
}

function figure(name: string, value: string, note: string, ...more: HTMLElement[]): HTMLElement {
  return make(
    "div",
    {},
    make("dt", {}, name),
    make("dd", {}, make("strong", {}, value), ...more, make("small", {}, note)),
  );
}
