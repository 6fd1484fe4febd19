import type { Queue } from "./cluster.js";

const cleanupPeriodMs = 10_000;
const inherited = ["preemption.maxgraceperiod", "preemption.lostworkbudget"];

/** The paths from root's child to the leaf that the scenarios' placement rules give a job. */
export function placementOf({ queueName, tags }): string[] {
  const names = queueName?.split(".") ?? ["root", tags.team, tags.project].filter(Boolean);
  return names.map((_, i) => names.slice(0, i + 1).join(".")).slice(1);
}

/** an empty dynamic queue is deleted at the next cleanup. */
export const isDeleted = ({ isDynamic, emptySince = Infinity }: Queue, now: number) =>
  isDynamic && Math.floor(now / cleanupPeriodMs) > Math.floor(emptySince / cleanupPeriodMs);

/**
 * a dynamic leaf has the settings of the nearest template, and a parent has none.
 *
 * @param above  from its parent up to root
 */
export function dynamicSettings(above: Queue[], isLeaf: boolean) {
  const template = isLeaf ? above.find((queue) => queue.template)?.template : undefined;
  const { guaranteed, max, maxApplications, properties } = template ?? {};
  const ofParent = Object.entries(above[0].properties).filter(([name]) => inherited.includes(name));
  return {
    isDynamic: true,
    guaranteed,
    max,
    maxApplications,
    properties: { ...Object.fromEntries(ofParent), ...properties },
  };
}
