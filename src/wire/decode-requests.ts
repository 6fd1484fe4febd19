import type { DecodedRequests } from "../protocol/input/requests.js";
import type { Issue } from "../protocol/issue.js";
import { allocationRequest } from "./decode/allocations.js";
import { applicationRequest } from "./decode/applications.js";
import { nodeRequest } from "./decode/nodes.js";
import { type Received, readMessage } from "./read-message.js";

const schemas = {
  application: applicationRequest,
  allocation: allocationRequest,
  node: nodeRequest,
};

const unknownCaller: Issue = {
  code: "BAD_VALUE",
  path: "rmID",
  message: "no resource manager is registered with this id",
};

/** The resource managers whose messages are accepted. */
export interface Callers {
  /** The ids of the registered resource managers. Default: any id is accepted. */
  readonly rmIDs?: readonly string[];
}

/**
 * Decodes a message of a YuniKorn shim into requests, in processing order. A malformed message or
 * an unknown `rmID` yields no request; values that the core rejects itself pass. Never throws.
 */
export function decodeRequests(received: Received, { rmIDs }: Callers = {}): DecodedRequests {
  const read = readMessage(schemas, received);
  if (!read.ok) return read;
  const { rmID, requests } = read.value;
  const isKnown = rmIDs === undefined || rmIDs.includes(rmID);
  return isKnown ? { ok: true, requests } : { ok: false, issues: [unknownCaller] };
}
