import { findVictims } from "../../core/flow/cycle/try-preemption.js";
import { summarizeCause } from "../../core/flow/preemption/eviction.js";
import type { ApplicationEntry, MemberEntry, QueueEntry } from "../../core/index/entries.js";
import { entitledAt, usesGangPreemption } from "../../core/index/preemption/preemptor-rules.js";
import { branchOf } from "../../core/ledger/entitlement/guarantees.js";
import { tentatively } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import type { QueueSettings } from "../../core/model/queue/queue.js";
import type { Remedy } from "./explanation.js";
import { remedyOf } from "./verify-remedy.js";

/** A queue property that may let a demand preempt. */
interface Option {
  readonly name: string;
  readonly value: string;
  readonly settings: Partial<QueueSettings>;
  /** The queues that need it so that the leaf `own` can preempt in the leaf `victim`. */
  readonly queuesFor: (own: QueueEntry, victim: QueueEntry) => readonly QueueEntry[];
}

const atVictim: Option["queuesFor"] = (_, victim) => [victim];

/** Of two values of one property, the weaker comes first. */
const options: readonly Option[] = [
  {
    name: "priority.policy",
    value: "fence",
    settings: { priorityPolicy: "fence" },
    queuesFor: (own, victim) => [
      ...branchOf(own, victim).slice(-1),
      ...branchOf(victim, own).slice(-1),
    ],
  },
  {
    name: "preemption.consolidation",
    value: "guaranteed",
    settings: { consolidation: "guaranteed" },
    queuesFor: atVictim,
  },
  {
    name: "preemption.consolidation",
    value: "always",
    settings: { consolidation: "always" },
    queuesFor: atVictim,
  },
  {
    name: "preemption.withinqueue",
    value: "newer",
    settings: { preemptsWithinQueue: true, preemptsNewer: true },
    queuesFor: (own) => [own],
  },
  {
    name: "preemption.minruntime",
    value: "0s",
    settings: { minimumRunMs: 0 },
    queuesFor: atVictim,
  },
];

/**
 * The queue properties with which an ask that finds no victims would find some now. They are not
 * marked as enough, because it starts only after its victims have stopped.
 *
 * @param others  the other applications with allocations
 */
export function findPropertyRemedies(
  view: View,
  ask: MemberEntry,
  others: readonly ApplicationEntry[],
): Remedy[] {
  const { partition, queue: own } = ask.app;
  if (!usesGangPreemption(partition) || !partition.preemption.enabled || ask.claim !== null)
    return [];
  const cause = entitledAt(ask) <= view.now ? findVictims(view, ask) : undefined;
  if (typeof cause !== "string" || summarizeCause(cause) !== cause) return [];
  const leaves = [...new Set(others.map(({ queue }) => queue))];
  const remedies = new Map<string, Remedy>();
  for (const option of options) {
    const { name, value, queuesFor } = option;
    const queuesOf = (victims: readonly QueueEntry[]): QueueEntry[] => [
      ...new Set(victims.flatMap((leaf) => queuesFor(own, leaf))),
    ];
    const victims = remedies.has(name) ? [] : victimLeavesWith(view, ask, option, queuesOf(leaves));
    if (victims.length === 0) continue;
    const paths = Object.freeze(
      queuesOf(victims)
        .map(({ path }) => path)
        .sort(),
    );
    remedies.set(name, remedyOf([{ kind: "set-property", paths, name, value }], false));
  }
  return [...remedies.values()];
}

function victimLeavesWith(
  view: View,
  ask: MemberEntry,
  { settings }: Option,
  queues: readonly QueueEntry[],
): QueueEntry[] {
  return tentatively(ask.app.partition, (transaction) => {
    for (const queue of queues)
      transaction.set(queue, "settings", { ...queue.settings, ...settings });
    const found = findVictims(view, ask);
    return typeof found !== "string" && "units" in found
      ? found.units.map(({ app }) => app.queue)
      : [];
  });
}
