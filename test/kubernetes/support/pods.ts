import type { Json } from "../bed/api.js";

const domain = "yunikorn.apache.org";

/** A pod for ganger that wants so many cores. */
export function aPod(name: string, cpu: string, more: Json = {}): Json {
  const { spec, ...metadata } = more;
  const resources = { requests: { cpu } };
  const containers = [{ name: "main", image: "any", resources }];
  return {
    metadata: { name, ...metadata },
    spec: { schedulerName: "ganger", containers, ...spec },
  };
}

/** What a member of an application says; with a number, it announces a gang of so many. */
export function memberOf(application: string, members = 0, cpu = "1"): Json {
  const groups = [{ name: "workers", minMember: members, minResource: { cpu } }];
  return {
    labels: { [`${domain}/app-id`]: application },
    annotations: {
      [`${domain}/task-group-name`]: "workers",
      ...(members > 0 && { [`${domain}/task-groups`]: JSON.stringify(groups) }),
    },
  };
}

/** All members of a gang. */
export function aGang(name: string, members: number, cpu: string): readonly Json[] {
  return Array.from({ length: members }, (_, i) =>
    aPod(`${name}-${i}`, cpu, memberOf(name, members, cpu)),
  );
}

/** A driver that declares a gang of executors. */
export function aDriver(name: string, members: number, cpu: string): Json {
  const { labels, annotations } = memberOf(name, members, cpu);
  const { [`${domain}/task-group-name`]: _, ...others } = annotations;
  return aPod(`${name}-driver`, cpu, { labels, annotations: others });
}
