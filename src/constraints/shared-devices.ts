import { amountOf, type ResourceType } from "../core/model/resources/resources.js";
import { Devices } from "./devices.js";
import type { ConditionsHost } from "./join-hosts.js";

/**
 * Host callbacks for a resource that comes in devices of 1000 units, such as shared GPUs. An ask
 * for less than 1000 must fit on one device; a larger one gets whole devices. They track the
 * assignments, so create them once.
 */
export function sharedDevices(type: ResourceType): ConditionsHost {
  const known = new Map<string, Devices>();
  return {
    conditionsOf: ({ resources }, { partitionName }, replaced) => {
      const wanted = amountOf(resources, type);
      if (wanted === 0) return null;
      const reason =
        wanted < 1000
          ? `no device has ${wanted} ${type} left`
          : `too few whole devices for ${wanted} ${type}`;
      return {
        key: `${wanted} ${type}`,
        refuse: (site) => {
          const id = `${partitionName} ${site.id}`;
          const total = amountOf(site.total, type);
          const old = known.get(id);
          const devices = old?.total === total ? old : new Devices(type, total);
          known.set(id, devices);
          devices.update(site.members);
          const own = replaced?.site === site ? replaced.member : undefined;
          return devices.fit(wanted, own) ? undefined : reason;
        },
      };
    },
  };
}
