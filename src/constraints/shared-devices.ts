import type { Conditions, Site } from "../core/contract/host.js";
import { amountOf, type ResourceType } from "../core/model/resources/resources.js";
import { CacheableConditions } from "./cacheable-conditions.js";
import { Devices } from "./devices.js";
import type { ConditionsHost } from "./join-hosts.js";

/**
 * Host callbacks for a resource that comes in devices of 1000 units, such as shared GPUs. An ask
 * for less than 1000 must fit on one device; a larger one gets whole devices. The state records
 * the devices of each allocation.
 */
export function sharedDevices(type: ResourceType): ConditionsHost {
  // A node gets a new list of members whenever they change.
  const known = new WeakMap<Site["members"], Map<string, boolean>>();
  return {
    conditionsOf: (ask, _, replaced) => {
      const wanted = amountOf(ask.resources, type);
      if (wanted === 0) return null;
      const reason =
        wanted < 1000
          ? `no device has ${wanted} ${type} left`
          : `too few whole devices for ${wanted} ${type}`;
      const conditions: Conditions = {
        key: `${wanted} ${type}`,
        ignoresLabels: true,
        refuse: (site) => {
          // The ask can have the devices of the placeholder that it replaces.
          const own = replaced?.site === site ? replaced.member : undefined;
          const answers = known.get(site.members) ?? new Map<string, boolean>();
          const question = `${wanted} ${amountOf(site.total, type)} ${own?.arrival}`;
          const fits =
            answers.get(question) ?? new Devices(type, site, own).findFor(ask) !== undefined;
          known.set(site.members, answers.set(question, fits));
          return fits ? undefined : reason;
        },
        assign: (site) => {
          // The ask is among the site's members by now, and must not be counted twice.
          const devices = new Devices(type, site, ask).findFor(ask);
          return devices && { [type]: devices };
        },
      };
      return new CacheableConditions(conditions, () => undefined);
    },
  };
}
