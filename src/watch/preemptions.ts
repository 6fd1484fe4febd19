import type { Preemption, Release } from "../core/contract/response.js";
import type { MemberName } from "../core/model/application/claim.js";
import { findPartition, type Partition } from "../core/model/partition/partition.js";
import type { SchedulerState } from "../core/model/state.js";

/** The members of one application that were preempted for one cause. */
export interface PreemptionRecord {
  /** In milliseconds since the epoch. */
  readonly at: number;
  readonly partition: string;
  readonly applicationID: string;
  readonly queueName: string;
  readonly user: string;
  readonly victimCount: number;
  /** The names of the first ten victims. */
  readonly victims: readonly string[];
  readonly rule: Preemption["rule"];
  /** Why the rule applied, as text for people. */
  readonly cause: string;
  /** The application that they make way for; null if the rule needs none. */
  readonly preemptor: string | null;
  /** The queue of the preemptor, or the one that is above its quota. */
  readonly preemptorQueue: string;
  /** The user of the preemptor; empty if there is none. */
  readonly preemptorUser: string;
}

/** Why each rule evicts. "Its" refers to the preemptor. */
export const preemptionCauses: Readonly<Record<Preemption["rule"], string>> = {
  guarantee: "its queue is below its guarantee",
  "fair-share": "its queue is below its fair share",
  consolidation: "this pod is moved to make space for it",
  priority: "it has a higher priority",
  "required-node": "it can run only on this node",
  quota: "the queue is above its maximum",
  "degraded-gang": "the gang stayed below its minimum for its whole grace period",
  deadlock: "its gang and that of the victim both lacked members, and only one could get them",
  "own-surplus": "this surplus member makes room for a member that its own job needs",
  window: "a window closed its node, or a node of its gang",
};

/**
 * Says why a member is preempted. The rule `priority` also covers two evictions at an equal
 * priority, which only the state tells apart.
 */
export function renderCause(
  partition: Partition | undefined,
  victim: MemberName,
  { rule, queue, ask }: Preemption,
): string {
  const [winner, loser] = [ask, victim].map((name) => {
    const app = name && partition?.applications.get(name.applicationID);
    const row =
      name && (app?.asks.get(name.allocationKey) ?? app?.allocations.get(name.allocationKey));
    return app && row && { priority: row.shape.priority, submittedAt: app.submittedAt };
  });
  if (rule !== "priority" || !winner || !loser || winner.priority > loser.priority)
    return preemptionCauses[rule];
  const preemptsNewer = partition?.queues.get(queue)?.settings.preemptsNewer;
  return preemptsNewer && winner.submittedAt <= loser.submittedAt
    ? "it is older, and its queue has preemption.withinqueue: newer"
    : "it has the same priority, and the victim is surplus to its gang's minimum";
}

const maxNamedVictims = 10;

/** The preemptions among the releases of one effect. */
export function recordPreemptions(
  state: SchedulerState,
  releases: readonly Release[],
  nameOf?: (member: MemberName) => string | undefined,
): PreemptionRecord[] {
  const byCause = Map.groupBy(
    releases.filter(({ preemption }) => preemption !== undefined),
    ({ applicationID, preemption }) =>
      JSON.stringify([applicationID, preemption?.rule, preemption?.ask?.applicationID]),
  );
  return [...byCause.values()].flatMap((victims) => {
    const [first] = victims;
    if (first?.preemption === undefined) return [];
    const { partitionName: partition, applicationID, preemption } = first;
    const rows = findPartition(state, partition);
    const app = rows?.applications.get(applicationID);
    const winner = preemption.ask && rows?.applications.get(preemption.ask.applicationID);
    return {
      at: state.now,
      partition,
      applicationID,
      queueName: app?.submission.queue ?? "",
      user: app?.submission.user ?? "",
      victimCount: victims.length,
      victims: victims
        .slice(0, maxNamedVictims)
        .map((each) => nameOf?.(each) ?? each.allocationKey),
      rule: preemption.rule,
      cause: renderCause(rows, first, preemption),
      preemptor: preemption.ask?.applicationID ?? null,
      preemptorQueue: preemption.queue,
      preemptorUser: winner?.submission.user ?? "",
    };
  });
}
