import * as fc from "fast-check";
import type { AddApplication, AllocationAsk } from "../../core/contract/input.js";
import { aGang, anApplication, anAsk, aPlaceholder } from "../builders.js";
import { leafQueues } from "./queue-trees.js";

/** An application and its asks. */
export type Submission = readonly [AddApplication, ...(readonly AllocationAsk[])];

const id = fc.integer({ min: 1, max: 50 }).map((number) => `app-${number}`);
const queueName = fc.constantFrom(...leafQueues);
const ugi = fc.constantFrom("ann", "bob").map((user) => ({ user }));
const slots = fc.integer({ min: 1, max: 2 }).map((count) => `slots=${count}`);
const count = fc.integer({ min: 1, max: 3 });

/** Ordinary applications with one to three asks. */
export const applications: fc.Arbitrary<Submission> = fc
  .record({ id, queueName, ugi, sizes: fc.array(slots, { minLength: 1, maxLength: 3 }) })
  .map(({ id, sizes, ...more }) => [
    anApplication(id, more),
    ...sizes.map((size, i) => anAsk(id, `m-${i + 1}`, size)),
  ]);

/** Gangs of one or two task groups and at most 12 slots, with both placeholder and real asks. */
export const gangs: fc.Arbitrary<Submission> = fc
  .record({
    id,
    more: fc.record({
      queueName,
      ugi,
      gangSchedulingStyle: fc.constantFrom("Soft", "Hard"),
      executionTimeoutMilliSeconds: fc.constantFrom(0, 600_000),
    }),
    groups: fc.array(fc.record({ size: slots, count }), { minLength: 1, maxLength: 2 }),
  })
  .map(({ id, more, groups }) => {
    const members = groups.flatMap(({ size, count }, group) =>
      Array.from({ length: count }, (_, i) => ({
        size,
        group: `g${group}`,
        key: `g${group}-${i}`,
      })),
    );
    const all = members.reduce((sum, { size }) => sum + Number(size.slice("slots=".length)), 0);
    return [
      aGang(id, `slots=${all}`, more),
      ...members.map(({ key, size, group }) => aPlaceholder(id, `ph-${key}`, size, group)),
      ...members.map(({ key, size, group }) => anAsk(id, key, size, { taskGroupName: group })),
    ];
  });
