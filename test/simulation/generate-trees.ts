import { type dice, range } from "../batch/support/cluster.js";
import { type ClusterEvent, type JobSpec, minute, type Scenario } from "./scenario.js";

type Dice = ReturnType<typeof dice>;

/** The percentage of seeds that have each feature. */
export const treeFeatureOdds = { trees: 35, edits: 25, stoppingMembers: 15 };

/** Turns some gangs of a scenario into group trees, and adds edits and stopping members. */
export function addTreeFeatures(scenario: Scenario, random: Dice, features: string[]): void {
  const { int, pick, oneIn } = random;
  const { jobs, events } = scenario;
  const early = jobs.filter(({ at, every }) => at < 120 * minute && !every);
  const gangs = early.filter(({ gang }) => gang && !gang.workersAfter && !gang.placeholdersFor);
  if (features.includes("trees"))
    for (const job of gangs) if (!oneIn(3)) makeTree(job, scenario, random);
  const after = ({ at }: JobSpec) => at + pick(0, 31, 33, int(0, 20) * 30, int(0, 40 * minute));
  for (const _ of features.includes("edits") && gangs.length > 0 ? range(int(1, 4)) : []) {
    const job = pick(...gangs);
    events.push({ at: after(job), kind: "edit", job: job.id, ...drawEdit(job, random) });
  }
  for (const _ of features.includes("stoppingMembers") ? range(int(1, 3)) : []) {
    const job = pick(...early);
    events.push({ at: after(job), kind: "stop", job: job.id, takes: pick(5, 90, 20 * minute) });
  }
}

function makeTree(job: JobSpec, { jobs, nodes }: Scenario, { int, pick, oneIn }: Dice): void {
  const maybe = <T>(odds: number, value: T) => (oneIn(odds) ? value : undefined);
  const sizes = oneIn(2) ? [job.groups[0].size] : jobs.map(({ groups }) => groups[0].size);
  const isMember = job.gang.disruption || oneIn(3);
  const fields = () => ({
    disruption: isMember ? maybe(2, "gang" as const) : undefined,
    topology: maybe(5, { required: "rack" }),
  });
  const isNested = oneIn(3);
  job.groups = range(isNested ? 3 : int(2, 3)).map((i) => ({
    count: pick(1, 1, 2),
    size: pick(...sizes),
    isInner: isNested && i > 0 ? true : undefined,
    rack: job.filters.rack ? undefined : maybe(5, pick(...nodes).rack),
    ...fields(),
  }));
  const members = job.groups.reduce((sum, { count }) => sum + count, 0);
  const minTotalMembers = maybe(4, int(1, members));
  job.gang = {
    ...job.gang,
    surplus: job.gang.surplus && 1,
    disruption: isMember ? "member" : undefined,
    minGroups: int(minTotalMembers ? 0 : 1, isNested ? 2 : job.groups.length),
    minTotalMembers,
    inner: isNested
      ? { minGroups: int(1, 2), minTotalMembers: maybe(5, 2), ...fields() }
      : undefined,
  };
}

function drawEdit({ gang, groups, runs }: JobSpec, { int, pick }: Dice): Partial<ClusterEvent> {
  const children = gang.inner ? 2 : groups.length;
  return pick(
    { minMember: groups.at(-1).count > 1 ? -1 : Math.min(1, gang.surplus ?? 0) },
    { minMember: Math.min(1, gang.surplus ?? 0) },
    { gang: { minGroups: int(1, children) } },
    { gang: { topology: gang.topology ? {} : { required: "rack" } } },
    { gang: { disruption: gang.disruption ? "gang" : "member" } },
    { limit: runs && pick(runs, 3 * runs) },
    { renames: true },
  );
}
