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
export { disagreements } from "./disagreements.js";
export { FakePods, type Pod, type PodManners, type Pods, type StartedPod } from "./fake-pods.js";
export { FakeShim } from "./fake-shim.js";
export { ManualClock } from "./manual-clock.js";
export { MemoryStore } from "./memory-store.js";
