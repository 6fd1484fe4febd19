/**
 * Generators for property tests. Needs the package `fast-check`.
 *
 * @example
 * ```ts
 * import * as fc from "fast-check";
 * import { gangs } from "ganger/testing/arbitraries";
 *
 * for (const [first] of await fc.sample(gangs, { numRuns: 1 })) console.log(first.kind); // addApplication
 * ```
 *
 * @module ganger/testing/arbitraries
 */

export { batchStories } from "./batch-stories.js";
export { hostileRequests } from "./hostile-requests.js";
export { podManners } from "./pod-manners.js";
export { leafQueues, queueTrees } from "./queue-trees.js";
export { clusters, type Story, stories } from "./stories.js";
export { applications, gangs, type Submission } from "./submissions.js";
