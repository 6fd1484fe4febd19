import { ascending } from "../core/base/order.js";
import type { AskedMember, Conditions, HostCallbacks, Site } from "../core/contract/host.js";
import type { DeviceAssignment } from "../core/model/application/allocation.js";
import { amountOf, type Resources } from "../core/model/resources/resources.js";
import { avoidanceConditions, avoidTag } from "./faults/avoid-machines.js";
import { sweepTag } from "./faults/sweeps.js";
import type { JobSpec } from "./job/job-spec.js";
import { hasOldAgent } from "./machines/agent-labels.js";
import { fillOf, findDevices, PartTracker, partTypesOf } from "./machines/device-parts.js";
import { findMismatch, selectorTag } from "./machines/selector.js";
import { type DeviceMark, marksOf, wholeMachine } from "./machines/withheld-devices.js";

/** The resources whose units are numbered, unless the option `devices` names others. */
export const defaultDevices: readonly string[] = ["gpu", "nvidia.com/gpu"];

/** A machine with more of a resource counts shares or bytes of it, not devices. */
const maxDevices = 256;

/**
 * Makes the scheduler honor selectors, `avoidTag`, `sweepTag` and parts of devices, and assign
 * devices. The assignment is part of the allocation, so it is persisted with it and freed with it.
 *
 * @param sharedTypes  the resources of which members may have parts
 */
export function poolCallbacks(
  deviceTypes: readonly string[],
  sharedTypes = deviceTypes,
): Required<Pick<HostCallbacks, "conditionsOf">> {
  const tracker = new PartTracker();
  return {
    conditionsOf: (ask, sites) => {
      const { tags, resources } = ask;
      const avoid = tags[avoidTag] ?? "";
      const selection = tags[selectorTag] ?? "";
      const sweep = tags[sweepTag] ?? "";
      const isUsed = (type: string): boolean => amountOf(resources, type) > 0;
      const types = deviceTypes.filter(isUsed);
      const shared = sharedTypes.filter(isUsed);
      const meetsParts = shared.length > 0 && tracker.meetsParts(ask, sites);
      if (avoid + selection + sweep === "" && types.length === 0 && !meetsParts) return null;
      const avoidance = avoid === "" ? undefined : avoidanceConditions(avoid);
      const selector: JobSpec["selector"] = selection === "" ? undefined : JSON.parse(selection);
      const conditions: Conditions = {
        key: selection + avoid + sweep || "any machine",
        // Of the refusals, only `refuseSweep` reads a node's members, so the answers for other asks
        // can be kept.
        cacheKey: sweep === "" ? `pool ${selection} ${avoid}` : undefined,
        ignoresMembers: sweep === "",
        ignoresLabels: true,
        refuse: (site) =>
          findMismatch(selector, site.attributes) ??
          avoidance?.refuse(site) ??
          refuseSweep(sweep, resources, site),
        score: avoidance?.score,
        assign: types.length === 0 ? undefined : (site) => chooseDevices(types, ask, site),
      };
      return meetsParts ? withParts(conditions, ask, shared) : conditions;
    },
  };
}

/**
 * Extends the conditions of an ask that has parts, or that must stay off the devices with parts.
 *
 * @param types  the resources that it asks for, and of which members may have parts
 */
function withParts(conditions: Conditions, ask: AskedMember, types: readonly string[]): Conditions {
  const parts = partTypesOf(ask.resources);
  const find = (type: string, site: Site): readonly number[] | undefined =>
    amountOf(site.total, type) > maxDevices
      ? []
      : findDevices(type, ask, site, (member) => rankDevices(type, member, site));
  const refuse = (site: Site): string | undefined => {
    const lacking = types.find((type) => find(type, site) === undefined);
    if (lacking !== undefined)
      return parts.includes(lacking)
        ? `no single ${lacking} has that much free`
        : `too few whole ${lacking} are free`;
    const isTooOld = parts.length > 0 && hasOldAgent(site.attributes);
    return isTooOld ? "its agent is too old for parts of a GPU: upgrade ganger there" : undefined;
  };
  // The fullest device leaves the most devices whole. The fill is halved, so that it never
  // outweighs the scores of `avoidanceConditions`, which differ by at least 1.
  const [first] = parts;
  const packing = (type: string, site: Site): number =>
    fillOf(type, find(type, site)?.[0] ?? 0, site) / 2;
  return {
    key: `${conditions.key} ${types.map((type) => `${amountOf(ask.resources, type)} ${type}`)}`,
    ignoresLabels: true,
    refuse: (site) => conditions.refuse(site) ?? refuse(site),
    score:
      first === undefined
        ? conditions.score
        : (site) => (conditions.score?.(site) ?? 0) + packing(first, site),
    assign: (site) => ({
      ...conditions.assign?.(site),
      ...Object.fromEntries(parts.map((type) => [type, find(type, site) ?? []])),
    }),
  };
}

/** Whether a sweep is among those that a mark bars, which are given as prefixes of their names. */
function isBarred(sweep: string, barred: DeviceMark["barred"] = []): boolean {
  return barred.some((prefix) => sweep.startsWith(prefix));
}

/** Refuses a machine that bars the sweep, or on which the member would get a device that does. */
function refuseSweep(sweep: string, needed: Resources, site: Site): string | undefined {
  if (sweep === "") return undefined;
  // A device that a member has is not listed as unusable, or the sum below would count it twice.
  const unusable = marksOf(site.attributes).filter(
    ({ resource, index, cause, barred }) =>
      (cause !== "suspect" || isBarred(sweep, barred)) &&
      !site.members.some(({ devices }) => devices?.[resource]?.includes(index)),
  );
  for (const { resource, index, cause } of unusable) {
    if (resource === wholeMachine.resource) return "jobs like this one keep failing on it";
    if (cause !== "suspect" || amountOf(needed, resource) === 0) continue;
    const used = site.members.reduce((sum, it) => sum + amountOf(it.resources, resource), 0);
    const lost = new Set(unusable.flatMap((it) => (it.resource === resource ? it.index : [])));
    if (used + lost.size + amountOf(needed, resource) > amountOf(site.total, resource))
      return `jobs like this one keep failing on ${resource} ${index}`;
  }
  return undefined;
}

/**
 * Chooses a member's devices: the free ones with the lowest indexes. Suspect ones come last.
 * Withheld ones come after those, and are not reached, because the machine's capacity leaves them
 * out.
 */
function chooseDevices(types: readonly string[], ask: AskedMember, site: Site): DeviceAssignment {
  const numbered = types.filter((type) => amountOf(site.total, type) <= maxDevices);
  return Object.fromEntries(
    numbered.map((type) => {
      const taken = new Set(site.members.flatMap(({ devices }) => devices?.[type] ?? []));
      const ranks = rankDevices(type, ask, site);
      const free = Array.from({ length: amountOf(site.total, type) }, (_, index) => index)
        .filter((index) => !taken.has(index))
        .sort(ascending((index) => ranks.get(index) ?? 0));
      return [type, free.slice(0, amountOf(ask.resources, type)).sort((a, b) => a - b)];
    }),
  );
}

/**
 * Ranks a machine's marked devices for an ask: 1 for a suspect one that it may use, and Infinity
 * for one that is closed to it. A sweep that is barred elsewhere tries a suspect device with one
 * job at a time, because only a failure alone on it can quarantine it.
 *
 * A suspect device has the rank -1 while a preemptor that is barred from it waits for its victims.
 * Otherwise they would restart on the devices that they have just left, and be evicted again.
 */
function rankDevices(
  type: string,
  ask: AskedMember,
  { attributes, members }: Site,
): Map<number, number> {
  const sweep = ask.tags[sweepTag] ?? "";
  const isOnTrial = (index: number): boolean =>
    sweep !== "" &&
    members.some(
      // The members of a gang were accepted together, so they must not close the device to each other.
      (it) =>
        it.applicationID !== ask.applicationID &&
        sweepTag in it.tags &&
        it.devices?.[type]?.includes(index),
    );
  const ranks = new Map<number, number>();
  for (const { resource, index, cause, barred, why } of marksOf(attributes)) {
    if (resource !== type) continue;
    const isOpen = cause === "suspect" && !isBarred(sweep, barred) && !(why && isOnTrial(index));
    const barsPreemptor = members.some(
      ({ devices, tags }) => devices === undefined && isBarred(tags[sweepTag] ?? "", barred),
    );
    const openRank = barsPreemptor ? -1 : 1;
    ranks.set(index, isOpen ? openRank : Infinity);
  }
  return ranks;
}
