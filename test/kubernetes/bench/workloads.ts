import { randomBytes } from "node:crypto";

/** Pods of one core each, in gangs or alone. */
export interface Workload {
  readonly name: string;
  readonly gangs: number;
  /** How many pods are in a gang; 1: plain pods that announce nothing. */
  readonly members: number;
  /** The pods exist before the scheduler starts, so their creation does not limit the rate. */
  readonly exists?: boolean;
}

/** What is measured. */
export const workloads: readonly Workload[] = [
  { name: "1,000 plain pods", gangs: 1000, members: 1 },
  { name: "20 gangs of 20", gangs: 20, members: 20 },
  { name: "50 gangs of 10", gangs: 50, members: 10 },
  { name: "50 gangs of 20, existing", gangs: 50, members: 20, exists: true },
  { name: "150 gangs of 20, existing", gangs: 150, members: 20, exists: true },
];

const domain = "yunikorn.apache.org";
const requests = { cpu: "1", memory: "1Gi" };

/** The pods as they are sent, gang after gang. Their names are new: late deletions go by name. */
export function podsOf({ gangs, members }: Workload, schedulerName: string): object[] {
  const taskGroups = [{ name: "members", minMember: members, minResource: requests }];
  const annotations = {
    [`${domain}/task-group-name`]: "members",
    [`${domain}/task-groups`]: JSON.stringify(taskGroups),
  };
  const spec = {
    schedulerName,
    containers: [{ name: "main", image: "any", resources: { requests } }],
  };
  const run = randomBytes(4).toString("hex");
  return Array.from({ length: gangs * members }, (_, i) => {
    const gang = `gang-${run}-${Math.floor(i / members)}`;
    const marks = members > 1 ? { labels: { [`${domain}/app-id`]: gang }, annotations } : {};
    return { metadata: { name: `${gang}-${i % members}`, ...marks }, spec };
  });
}
