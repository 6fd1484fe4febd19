import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import type { Release } from "../../src/core/contract/response.js";
import { createState } from "../../src/core/create-state.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import type { ProfileName } from "../../src/core/model/profile/profile.js";
import { findOscillation } from "../../src/protocol/find-oscillation.js";
import type { TraceLine } from "../../src/protocol/trace.js";
import { aConfig, aNode, anApplication, anAsk, aRelease } from "../../src/testing/index.js";
import { costly } from "../support/tiers.js";

const minute = 60_000;
const leaves = ["root.p.a", "root.p.b", "root.q.c", "root.d"] as const;
const sizes = ["v=1", "v=2", "v=3", "v=1 m=2", "m=3"] as const;

interface Loop {
  readonly queues: readonly string[];
  readonly nodes: readonly string[];
  /** Leaf, size, priority, when it is asked for first. */
  readonly work: readonly (readonly [number, (typeof sizes)[number], number, number])[];
  readonly profile: ProfileName;
}

const bound = fc.constantFrom("", "", " guaranteed v=3", " guaranteed v=5 m=4", " guaranteed v=8");
const someLoop: fc.Arbitrary<Loop> = fc.record({
  queues: fc
    .tuple(bound, bound, bound, bound, bound, fc.constantFrom("", " max v=6"))
    .map(([p, a, b, c, d, max]) => [
      `root.p${max}${p}`,
      `root.p.a patience=1s${a}`,
      `root.p.b patience=5s${b}`,
      `root.q.c patience=1s${c}`,
      `root.d patience=9s${d}`,
    ]),
  nodes: fc.constantFrom(["v=8 m=8"], ["v=5 m=4", "v=4 m=6"], ["v=3 m=3", "v=3", "v=4 m=3"]),
  work: fc.array(fc.tuple(fc.nat(3), fc.constantFrom(...sizes), fc.nat(1), fc.nat(60_000)), {
    minLength: 4,
    maxLength: 16,
  }),
  profile: fc.constantFrom("classic", "modern", "batch"),
});

/** Whoever is evicted is asked for again, for ever. Answers when somebody was, and the trace. */
function play({ queues, nodes, work, profile }: Loop) {
  const header = { format: 1, config: aConfig(...queues), profile } as const;
  const events = new Map<number, Request[]>();
  const submit = (at: number, ...requests: readonly Request[]) => {
    events.set(at, [...(events.get(at) ?? []), ...requests]);
  };
  const ask = (at: number, index: number, again: number) => {
    const [leaf, size, priority] = work[index] ?? [0, "v=1", 0];
    const preemptionPolicy = { allowPreemptSelf: index % 3 > 0, allowPreemptOther: true };
    submit(at, anAsk(`${leaf}`, `${index}-${again}`, size, { priority, preemptionPolicy }));
  };
  submit(0, ...nodes.map((size, i) => aNode(`n${i}`, size)));
  submit(0, ...leaves.map((queueName, i) => anApplication(`${i}`, { queueName })));
  for (const [index, [, , , at]] of work.entries()) ask(at, index, 0);

  const evictions: number[] = [];
  const lines: TraceLine[] = [];
  let state = createState(header);
  let now = 0;
  while (now < 60 * minute && lines.length < 2000) {
    const requests = events.get(now) ?? [];
    events.delete(now);
    lines.push({ at: now, requests });
    const next = advance(state, { requests }, now);
    state = next.state;
    expect(checkInvariants(state)).toEqual([]);
    for (const release of next.response.releasedAllocations.filter(isEviction)) {
      const { applicationID, allocationKey } = release;
      const [index = 0, again = 0] = allocationKey.split("-").map(Number);
      evictions.push(now);
      submit(now + 10, aRelease(applicationID, allocationKey, "PREEMPTED_BY_SCHEDULER"));
      ask(now + 10, index, again + 1);
    }
    const { wakeAt } = next.response;
    now = Math.min(...events.keys(), wakeAt ?? Number.POSITIVE_INFINITY);
  }
  return { evictions, lines, header };
}

function isEviction({ preemption }: Release): boolean {
  return preemption !== undefined;
}

describe("work that comes back when it is evicted", () => {
  test("C-150 evictions end", costly, async () => {
    let evicted = 0;
    await fc.assert(
      fc.property(someLoop, (loop) => {
        const { evictions, lines, header } = play(loop);
        evicted += evictions.length;
        expect(lines.length).toBeLessThan(2000);
        expect(evictions.filter((at) => at > 20 * minute)).toEqual([]);
        expect(findOscillation({ header, lines })).toBeUndefined();
      }),
      { numRuns: 300 },
    );
    expect(evicted).toBeGreaterThan(50);
  });
});
