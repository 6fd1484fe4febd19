/**
 * Request builders, fake pods, a manual clock, and {@link checkHost}, a conformance test for shims.
 *
 * @example
 * ```ts
 * import { ManualClock } from "ganger/testing";
 *
 * const clock = new ManualClock();
 * clock.after(1000, () => console.log(clock.now())); // 1000
 * clock.moveTo(5000);
 * ```
 *
 * @module ganger/testing
 */

export { missingConfirmations } from "../query/branch.js";
export { aConfig } from "./a-config.js";
export { aLimit } from "./a-limit.js";
export {
  aForeign,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
  resources,
} from "./builders.js";
export type { OpenHost } from "./check-host/host-run.js";
export type { HostWorld } from "./check-host/process.js";
export { checkHost, type HostCheck } from "./check-host.js";
export { checkStore } from "./check-store.js";
export { disagreements } from "./disagreements.js";
export { FakePods, type Pod, type PodManners, type Pods, type StartedPod } from "./fake-pods.js";
export { FakeShim } from "./fake-shim.js";
export { ManualClock } from "./manual-clock.js";
export { MemoryStore } from "./memory-store.js";
