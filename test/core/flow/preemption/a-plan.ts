import { advance } from "../../../../src/core/advance.js";
import type { HostCallbacks } from "../../../../src/core/contract/host.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import type { Eviction } from "../../../../src/core/flow/preemption/eviction.js";
import { planPreemption } from "../../../../src/core/flow/preemption/yunikorn/plan-preemption.js";
import type { MemberEntry } from "../../../../src/core/index/entries.js";
import { openView } from "../../../../src/core/ledger/open-view.js";
import type { NoEviction } from "../../../../src/core/model/obstacle.js";
import type { Choices, ProfileName } from "../../../../src/core/model/profile/profile.js";
import type { SchedulerState } from "../../../../src/core/model/state.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
} from "../../../../src/testing/index.js";

/** A full cluster, and an ask that finds no room there. */
export interface Crowd {
  /** As `aConfig` reads them. */
  readonly queues: readonly string[];
  /** `n1 v=12`. */
  readonly nodes: readonly string[];
  /**
   * From the oldest to the newest: `a0 root.a n1 v=1`, then any of `priority=5`, `made` for the one
   * that made the others of its application, `stays` for one that does not offer itself.
   */
  readonly held: readonly string[];
  /** `root.b v=4`, then maybe `priority=5`. */
  readonly ask: string;
  readonly profile?: ProfileName;
  readonly choices?: Partial<Choices>;
  readonly host?: HostCallbacks;
}

/** The same as a state; the key of the ask is `k`. */
export function crowded({ queues, nodes, held, ask, profile, choices }: Crowd): SchedulerState {
  const allocations = held.map(readMember);
  const wanted = readMember(`k ${ask.replace(" ", " - ")}`);
  const leaves = new Set([...allocations, wanted].map(({ queue }) => queue));
  const requests: Request[] = [
    ...nodes.map((line) => aNode(...cut(line))),
    ...[...leaves].map((queueName) => anApplication(queueName, { queueName })),
    ...allocations.map(({ key, queue, node, size, more }, age) =>
      anAllocation(queue, key, size, node, { ...more, allocationTags: { creationTime: `${age}` } }),
    ),
    anAsk(wanted.queue, "k", wanted.size, {
      ...wanted.more,
      preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true },
    }),
  ];
  const options = { config: aConfig(...queues), profile: profile ?? "modern" };
  const start = createState({ ...options, ...(choices === undefined ? {} : { choices }) });
  return advance(start, { requests, maxSteps: 0 }, 1_000_000).state;
}

/** What is planned for the ask: `n1: a3 a2`, or why nothing is. */
export function aPlan(crowd: Crowd, nodesTried = true): string {
  return rendered(planIn(crowded(crowd), nodesTried, crowd.host));
}

/** The same as it is answered. */
export function planIn(
  state: SchedulerState,
  nodesTried: boolean,
  host: HostCallbacks = {},
): Eviction | NoEviction {
  const view = openView(state, host);
  return planPreemption(view, askIn(view.partitions[0]?.applications.values() ?? []), {
    nodesTried,
  });
}

function rendered(plan: Eviction | NoEviction): string {
  if (typeof plan === "string") return plan;
  return `${plan.node.id}: ${plan.victims.map(({ shape }) => shape.key).join(" ")}`;
}

function askIn(apps: Iterable<{ members: ReadonlyMap<string, MemberEntry> }>): MemberEntry {
  for (const { members } of apps) {
    const ask = members.get("k");
    if (ask !== undefined) return ask;
  }
  throw new Error("there is an ask k");
}

function readMember(line: string) {
  const [key = "", queue = "", node = "", ...words] = line.split(/\s+/);
  const priority = Number(words.find((word) => word.startsWith("priority="))?.slice(9) ?? 0);
  const preemptionPolicy = { allowPreemptSelf: !words.includes("stays"), allowPreemptOther: false };
  const size = words.filter((word) => /^\w+=/.test(word) && !word.startsWith("priority="));
  const more = { priority, preemptionPolicy, originator: words.includes("made") };
  return { key, queue, node, size: size.join(" "), more };
}

function cut(line: string): [string, string] {
  const [name = "", ...rest] = line.split(" ");
  return [name, rest.join(" ")];
}
