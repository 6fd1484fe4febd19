/**
 * Converts between the messages of Apache YuniKorn's scheduler interface and requests and effects.
 *
 * @example
 * ```ts
 * import { decodeRequests } from "ganger/wire";
 *
 * const message = { rmID: "rm", nodes: [{ nodeID: "n1", action: 1 }] };
 * const decoded = decodeRequests({ call: "node", message }, { rmIDs: ["rm"] });
 * if (decoded.ok) console.log(decoded.requests[0]?.kind); // node
 * ```
 *
 * @module ganger/wire
 */

export type { DecodedRequests } from "../protocol/input/requests.js";
export type { Issue } from "../protocol/issue.js";
export { type DecodedEffects, decodeEffects } from "./decode-effects.js";
export { type Callers, decodeRequests } from "./decode-requests.js";
export type { HeardEffect } from "./decoded-effect.js";
export { encodeEffects } from "./encode-effects.js";
export { type EncodedRequests, encodeRequests } from "./encode-requests.js";
export type { Received } from "./read-message.js";
export type * from "./request-messages.js";
export type * from "./response-messages.js";
