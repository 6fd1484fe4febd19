import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import type { Eviction } from "../../../../src/core/flow/preemption/eviction.js";
import type { Allocation } from "../../../../src/core/model/application/allocation.js";
import type { Partition } from "../../../../src/core/model/partition/partition.js";
import type { Queue } from "../../../../src/core/model/queue/queue.js";
import { sumOf } from "../../../../src/core/model/resources/amounts.js";
import {
  amountOf,
  fits,
  minus,
  type Resources,
  typesOf,
} from "../../../../src/core/model/resources/resources.js";
import type { SchedulerState } from "../../../../src/core/model/state.js";
import { costly, slow } from "../../../support/tiers.js";
import { type Crowd, crowded, planIn } from "./a-plan.js";

const leaves = ["root.p.a", "root.p.b", "root.q.c", "root.q.d"] as const;
const bound = fc.constantFrom("", "", "v=2", "v=4 m=3", "v=6", "m=5", "v=9 m=9");

const someQueue = (path: string) =>
  fc
    .tuple(bound, bound)
    .map(([max, guaranteed]) =>
      [path, max && `max ${max}`, guaranteed && `guaranteed ${guaranteed}`].join(" "),
    );

const someSize = fc.constantFrom("v=1", "v=2", "v=3", "v=2 m=1", "v=1 m=3", "m=2");

const someCrowd: fc.Arbitrary<Crowd & { readonly nodesTried: boolean }> = fc.record({
  queues: fc.tuple(...["root.p", "root.q", ...leaves].map(someQueue)),
  nodes: fc.constantFrom(["n1 v=9 m=9"], ["n1 v=5 m=5", "n2 v=4 m=6"], ["n1 v=4", "n2 v=9 m=3"]),
  held: fc
    .array(
      fc.tuple(
        fc.constantFrom(...leaves),
        fc.constantFrom("n1", "n1", "n2"),
        someSize,
        fc.constantFrom("", "", "priority=1", "made", "stays"),
      ),
      { minLength: 2, maxLength: 9 },
    )
    .map((all) => all.map((words, i) => `a${i} ${words.join(" ")}`)),
  ask: fc.tuple(fc.constantFrom(...leaves), someSize).map((words) => words.join(" ")),
  profile: fc.constantFrom("classic", "modern"),
  nodesTried: fc.boolean(),
});

/** All plans that random worlds give, with the state that each was made on. */
async function holdsForPlans(law: (plan: Planned) => void, count = 1000): Promise<void> {
  let plans = 0;
  await fc.assert(
    fc.property(someCrowd, ({ nodesTried, ...crowd }) => {
      const onNode = crowd.nodes.length === 1;
      const held = onNode ? crowd.held.map((line) => line.replace("n2", "n1")) : crowd.held;
      const state = crowded({ ...crowd, held });
      const plan = planIn(state, nodesTried);
      if (typeof plan === "string") return;
      plans += 1;
      law(new Planned(state, plan, nodesTried));
    }),
    { numRuns: count },
  );
  expect(plans).toBeGreaterThan(count / 200);
}

/** A plan, judged by the rows alone. */
class Planned {
  readonly victims: readonly string[];
  private readonly partition: Partition;
  readonly leaf: string;
  readonly wanted: Resources;

  constructor(
    readonly state: SchedulerState,
    { ask, node, victims }: Eviction,
    readonly nodesTried: boolean,
  ) {
    const [partition] = state.partitions;
    if (partition === undefined) throw new Error("there is a partition");
    this.partition = partition;
    this.victims = victims.map(({ shape }) => shape.key);
    this.leaf = ask.app.queue.path;
    this.wanted = ask.size.resources;
    this.nodeID = node.id;
  }

  readonly nodeID: string;

  get rows(): readonly (Allocation & { readonly queue: string })[] {
    return [...this.partition.applications.rows()].flatMap(({ allocations, submission }) =>
      [...allocations.rows()].map((row) => ({ ...row, queue: submission.queue })),
    );
  }

  get queues(): readonly Queue[] {
    return [...this.partition.queues.rows()];
  }

  /** What a queue holds without some members. */
  heldWithout({ path }: Queue, gone: readonly string[]): Resources {
    const stay = this.rows.filter(({ key, queue }) => isIn(queue, path) && !gone.includes(key));
    return sumOf(stay.map(({ resources }) => resources));
  }

  /** Whether the ask fits its node, its queues and their guarantees without some members. */
  fitsWithout(gone: readonly string[]): boolean {
    const { partition, nodeID, wanted, leaf } = this;
    const total = partition.nodes.get(nodeID)?.total ?? {};
    const here = this.rows.filter((row) => row.nodeID === nodeID && !gone.includes(row.key));
    const isRoom = fits(minus(total, sumOf(here.map(({ resources }) => resources))), wanted);
    const way = this.queues.filter(({ path }) => isIn(leaf, path));
    const own = partition.queues.get(leaf)?.settings.guaranteed ?? null;
    return (
      isRoom &&
      way.every((queue) => {
        const { path, settings } = queue;
        const used = this.heldWithout(queue, gone);
        const counts = own === null || path === leaf;
        const promise = counts ? (settings.guaranteed?.max ?? {}) : {};
        // Root is bounded by its nodes alone, so an overcommitted one costs the others nothing.
        const max = settings.max?.max ?? {};
        return isBelow(used, wanted, max) && isBelow(used, wanted, promise);
      })
    );
  }
}

const isIn = (leaf: string, path: string) => leaf === path || leaf.startsWith(`${path}.`);

function isBelow(used: Resources, wanted: Resources, bound: Resources): boolean {
  return typesOf(bound).every(
    (type) =>
      amountOf(wanted, type) === 0 ||
      amountOf(used, type) + amountOf(wanted, type) <= amountOf(bound, type),
  );
}

describe("laws of preemption", () => {
  test(
    "C-189 the ask fits once they are gone, and not while any of them stays",
    costly,
    async () => {
      await holdsForPlans((plan) => {
        const { victims } = plan;
        expect(plan.fitsWithout(victims)).toBe(true);
        for (const victim of victims) {
          expect(plan.fitsWithout(victims.filter((other) => other !== victim))).toBe(false);
        }
      });
    },
  );

  test("C-150 C-161 no victim is in the preemptor's leaf or outranks it", slow, async () => {
    await holdsForPlans(({ rows, victims, leaf }) => {
      const gone = rows.filter(({ key }) => victims.includes(key));
      expect(gone.filter(({ queue }) => queue === leaf)).toEqual([]);
      expect(gone.filter(({ shape }) => shape.priority > 0)).toEqual([]);
    });
  });

  test("C-150 classic: no queue falls below its guarantee for a stranger", slow, async () => {
    await holdsForPlans((plan) => {
      if (plan.state.profile.name !== "classic") return;
      for (const queue of plan.queues) {
        if (isIn(plan.leaf, queue.path)) continue;
        const promise = queue.settings.guaranteed?.max ?? {};
        const after = plan.heldWithout(queue, plan.victims);
        for (const type of typesOf(promise)) {
          const before = amountOf(queue.allocated, type);
          const least = Math.min(before, amountOf(promise, type));
          expect(amountOf(after, type)).toBeGreaterThanOrEqual(least);
        }
      }
    });
  });

  test("C-166 equal states give equal victims", slow, async () => {
    await holdsForPlans(({ state, nodesTried, victims }) => {
      const again = planIn({ ...state }, nodesTried);
      expect(typeof again === "string" || again.victims.map(({ shape }) => shape.key)).toEqual(
        victims,
      );
    }, 500);
  });
});
