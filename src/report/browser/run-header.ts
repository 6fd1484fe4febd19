import { isDelayed } from "../metrics/preemption-cost.js";
import type { PageHead } from "../page/page-data.js";
import { countUnfinished } from "../reported-job.js";
import type { Summary } from "../summary.js";
import { headlineOf, renderPeriod } from "../utilisation.js";
import { make } from "./dom.js";
import { renderCount, renderDate, renderPlural, renderShare, renderTime } from "./format.js";
import { fillHeading } from "./heading.js";
import type { Theme } from "./theme.js";

/** Shows the run's settings and headline figures. */
export function fillHeader(host: HTMLElement, head: PageHead, theme: Theme): void {
  const { summary, beginsAt, origin, warnings = [] } = head;
  const { workload, nodes, capacity, resource, profile, startGate, seed } = summary;
  const caveats = [summary.calibrationWarning ?? summary.historyWarning ?? []].flat();
  const note = summary.calibrationNote;
  const facts = [
    `${renderPlural(nodes, "node")} with ${renderCount(capacity)} ${resource}`,
    `profile ${profile}`,
    `start gate ${startGate}`,
    ...(beginsAt === null ? [] : [`from ${renderDate(beginsAt)} UTC`]),
    ...(seed === null ? [] : [`seed ${seed}`]),
  ];
  fillHeading(host, "report", { workload, origin, facts, caveats, note, warnings }, theme);
  host.append(make("dl", { class: "figures" }, ...figuresOf(summary)));
}

function figuresOf({ utilisation, total, done, gangs, ...summary }: Summary): HTMLElement[] {
  const { busy, reserved, makespan, busyWhileSubmitting, window } = utilisation;
  const { wait, applications, stillWaiting } = total;
  const soFar = stillWaiting ? `; ${renderCount(stillWaiting)} still waiting` : "";
  const headline = headlineOf(utilisation);
  const note =
    busyWhileSubmitting === null
      ? `${renderShare(reserved)} allocated but idle`
      : `${renderShare(busy)} over the makespan`;
  const undone = [["rejected", summary.rejected] as const, ...countUnfinished(summary)]
    .filter(([, count]) => count > 0)
    .map(([label, count]) => `${renderCount(count)} ${label}`);
  return [
    figure(
      window || busyWhileSubmitting === null ? "utilisation" : "utilisation during arrivals",
      renderShare(headline),
      window ? renderPeriod(window) : note,
      make("meter", { min: "0", max: "1", value: String(headline), "aria-hidden": "true" }),
    ),
    figure(
      "median wait",
      wait === null ? "–" : renderTime(wait.p50),
      wait === null
        ? "no job started"
        : `mean ${renderTime(wait.mean)}, p95 ${renderTime(wait.p95)}${soFar}`,
    ),
    ...((summary.lost.members > 0 || isDelayed(total)) && total.delay
      ? [
          figure(
            "mean delay",
            renderTime(total.delay.mean),
            renderPlural(total.evictions ?? 0, "eviction"),
          ),
        ]
      : []),
    figure(
      `of ${renderPlural(applications, "job")} done`,
      renderCount(done),
      undone.join(", ") || "all finished",
    ),
    figure("makespan", renderTime(makespan), wait ? `longest wait ${renderTime(wait.max)}` : ""),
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
