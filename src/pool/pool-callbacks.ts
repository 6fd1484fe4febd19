import type { HostCallbacks, Site } from "../core/contract/host.js";
import type { DeviceAssignment } from "../core/model/application/allocation.js";
import { amountOf, type Resources } from "../core/model/resources/resources.js";
import { avoidanceConditions, avoidTag } from "./faults/avoid-machines.js";
import { sweepTag } from "./faults/sweeps.js";
import type { JobSpec } from "./job/job-spec.js";
import { findMismatch, selectorTag } from "./machines/selector.js";
import { type DeviceMark, marksOf, wholeMachine } from "./machines/withheld-devices.js";

/** A machine with more of a resource counts shares or bytes of it, not devices. */
const maxDevices = 256;

/**
 * Makes the scheduler honor selectors, `avoidTag` and `sweepTag`, and assign devices. The
 * assignment is part of the allocation, so it is persisted with it and freed with it.
 *
 * @param deviceTypes  the resources whose units are numbered
 */
export function poolCallbacks(
  deviceTypes: readonly string[],
): Required<Pick<HostCallbacks, "conditionsOf">> {
  return {
    conditionsOf: ({ tags, resources }) => {
      const {
        [avoidTag]: avoid = "",
        [selectorTag]: selection = "",
        [sweepTag]: sweep = "",
      } = tags;
      const types = deviceTypes.filter((type) => amountOf(resources, type) > 0);
      if (avoid + selection + sweep === "" && types.length === 0) return null;
      const avoidance = avoid === "" ? undefined : avoidanceConditions(avoid);
      const selector: JobSpec["selector"] = selection === "" ? undefined : JSON.parse(selection);
      return {
        key: selection + avoid + sweep || "any machine",
        cacheKey: sweep === "" ? `pool ${selection} ${avoid}` : undefined,
        ignoresMembers: sweep === "",
        refuse: (site) =>
          findMismatch(selector, site.attributes) ??
          avoidance?.refuse(site) ??
          refuseSweep(sweep, resources, site),
        score: avoidance?.score,
        assign:
          types.length === 0 ? undefined : (site) => chooseDevices(types, resources, site, sweep),
      };
    },
  };
}

/** Whether a sweep is among those that a mark bars, which are given as prefixes of their names. */
function isBarred(sweep: string, barred: DeviceMark["barred"] = []): boolean {
  return barred.some((prefix) => sweep.startsWith(prefix));
}

/** Refuses a machine that bars the sweep, or on which the member would get a device that does. */
function refuseSweep(sweep: string, needed: Resources, site: Site): string | undefined {
  if (sweep === "") return undefined;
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
function chooseDevices(
  types: readonly string[],
  needed: Resources,
  site: Site,
  sweep: string,
): DeviceAssignment {
  const numbered = types.filter((type) => amountOf(site.total, type) <= maxDevices);
  return Object.fromEntries(
    numbered.map((type) => {
      const taken = new Set(site.members.flatMap(({ devices }) => devices?.[type] ?? []));
      const ranks = new Map<number, number>();
      for (const { resource, index, cause, barred } of marksOf(site.attributes))
        if (resource === type)
          ranks.set(index, cause === "suspect" && !isBarred(sweep, barred) ? 1 : 2);
      const free = Array.from({ length: amountOf(site.total, type) }, (_, index) => index)
        .filter((index) => !taken.has(index))
        .sort((a, b) => (ranks.get(a) ?? 0) - (ranks.get(b) ?? 0));
      return [type, free.slice(0, amountOf(needed, type)).sort((a, b) => a - b)];
    }),
  );
}
