import type { Issue } from "../protocol/issue.js";
import { allocationResponse, applicationResponse, nodeResponse } from "./decode/responses.js";
import type { HeardEffect } from "./decoded-effect.js";
import { type Received, readMessage } from "./read-message.js";

const schemas = {
  application: applicationResponse,
  allocation: allocationResponse,
  node: nodeResponse,
};

/** The effects in a response, or its validation errors. */
export type DecodedEffects =
  | { readonly ok: true; readonly effects: readonly HeardEffect[] }
  | { readonly ok: false; readonly issues: readonly Issue[] };

/** Decodes a response of a YuniKorn core into effects, in processing order. Never throws. */
export function decodeEffects(received: Received): DecodedEffects {
  const read = readMessage(schemas, received);
  return read.ok ? { ok: true, effects: read.value } : read;
}
