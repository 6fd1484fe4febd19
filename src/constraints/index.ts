/**
 * Kubernetes-style selectors, affinity, taints and topology spread, as callbacks for any shim.
 *
 * @example
 * ```ts
 * import { advance, createState } from "ganger";
 * import { constraintsHost, podTags } from "ganger/constraints";
 * import { aConfig, aNode, anApplication, anAsk } from "ganger/testing";
 *
 * const tags = podTags({ constraints: { nodeSelector: { disk: "ssd" } } });
 * const nodes = [aNode("n1", "gpu=8"), aNode("n2", "gpu=8", { attributes: { disk: "ssd" } })];
 * const requests = [...nodes, anApplication("job"), anAsk("job", "a", "gpu=1", { tags })];
 * const next = advance(createState({ config: aConfig() }), { requests }, 0, constraintsHost());
 * console.log(next.response.newAllocations[0]?.nodeID); // n2
 * ```
 *
 * @module ganger/constraints
 */

export type { Book, Machine, Pod } from "./book.js";
export type * from "./constraints.js";
export { constraintsHost } from "./host.js";
export { type ConditionsHost, joinHosts } from "./join-hosts.js";
export { type NamedMachine, refuseNode, scoreNode } from "./node-rules.js";
export { findPodFault } from "./shape.js";
export { sharedDevices } from "./shared-devices.js";
export { podsInTags, podTags } from "./tags.js";
