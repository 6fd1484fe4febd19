import { renderResources } from "../../query/render-amount.js";
import { decodeAmounts } from "../amounts.js";
import { countSlots } from "../faults/avoid-machines.js";
import type { JobOptions } from "../job/job-spec.js";
import type { MachineStatus } from "./machine-registry.js";
import { findMismatch } from "./selector.js";

/**
 * The most members of a job that may wait although they do not fit the pool. Each takes memory in
 * the scheduler, so a mistyped size could exhaust it.
 */
export const maxWaitingMembers = 10_000;

/** The error for more than `maxWaitingMembers`. */
export function tooManyMembers(reason: string): Error {
  return new Error(`${reason}, and at most ${maxWaitingMembers} may wait: check --members`);
}

/** Why the members could not all run at once, even if the machines were idle. */
export function findMisfit(
  { each, selector, members = 1 }: JobOptions<unknown>,
  machines: readonly MachineStatus[],
): string | undefined {
  const present = machines.filter(({ state }) => state !== "absent");
  if (present.length === 0) return "the pool has no machine";
  const selected = present.filter(({ labels }) => findMismatch(selector, labels) === undefined);
  if (selected.length === 0) return "no machine has the labels of --selector";
  const needed = decodeAmounts(each, "each", ["gpu"]);
  const slots = selected.reduce(
    (sum, { total }) => sum + countSlots(decodeAmounts(total, "total"), needed),
    0,
  );
  const size = renderResources(needed);
  if (slots === 0)
    return `no machine${selected.length < present.length ? " with those labels" : ""} has ${size}`;
  return slots < members
    ? `the machines fit only ${slots} of ${members} members with ${size}`
    : undefined;
}
