import * as fc from "fast-check";
import type { Millis } from "../../core/base/time.js";
import type { NodeRequest, Request } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import { aNode } from "../builders.js";
import { queueTrees } from "./queue-trees.js";
import { applications, gangs, type Submission } from "./submissions.js";

/** A generated scenario: a configuration and timed requests. */
export interface Story {
  /** The queues to start the scheduler with. */
  readonly config: SchedulerConfig;
  /** The requests to submit, each list with its time in ms, in order. */
  readonly calls: readonly { readonly at: Millis; readonly requests: readonly Request[] }[];
}

/** One to four nodes with some slots each. */
export const clusters: fc.Arbitrary<readonly NodeRequest[]> = fc
  .array(fc.integer({ min: 1, max: 8 }), { minLength: 1, maxLength: 4 })
  .map((sizes) => sizes.map((slots, i) => aNode(`n${i + 1}`, `slots=${slots}`)));

/** `afterMs` counts from the previous submission. */
const visit = fc.record({
  submission: fc.oneof(applications, gangs),
  afterMs: fc.constantFrom(0, 1, 1000, 20_000),
  /** The number of later submissions before it is removed; null: never. */
  leavesAfter: fc.option(fc.integer({ min: 1, max: 4 })),
});

/**
 * Scenarios in which applications are submitted and some are removed. No request is rejected or
 * ignored unless an application completes by itself.
 */
export const stories: fc.Arbitrary<Story> = fc
  .record({
    config: queueTrees,
    nodes: clusters,
    visits: fc.uniqueArray(visit, {
      maxLength: 12,
      size: "max",
      selector: ({ submission }) => idOf(submission),
    }),
  })
  .map(({ config, nodes, visits }) => {
    let at = 0;
    const calls = visits.map(({ submission, afterMs }, i) => {
      at += afterMs;
      const leaving = visits.filter(
        ({ leavesAfter }, k) => leavesAfter !== null && k + leavesAfter === i,
      );
      const withdrawals = leaving.map((one): Request => {
        return { kind: "removeApplication", applicationID: idOf(one.submission) };
      });
      return { at, requests: [...submission, ...withdrawals] };
    });
    return { config, calls: [{ at: 0, requests: nodes }, ...calls] };
  });

function idOf([{ applicationID }]: Submission): string {
  return applicationID;
}
