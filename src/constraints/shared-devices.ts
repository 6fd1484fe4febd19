import { amountOf, type ResourceType } from "../core/model/resources/resources.js";
import { Devices } from "./devices.js";
import type { ConditionsHost } from "./join-hosts.js";

/**
 * The callbacks for a type that nodes have in whole devices of a thousand each, such as GPUs that
 * are shared: who wants less than a thousand gets it from one device, who wants more gets whole
 * ones. They remember who has which device, so make them once and keep them.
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
