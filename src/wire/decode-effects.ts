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
  | {
      /** The response is valid. */
      readonly ok: true;
      /** Its effects, in the order in which to process them. */
      readonly effects: readonly HeardEffect[];
    }
  | {
      /** The response is malformed, and none of its effects is returned. */
      readonly ok: false;
      /** What is wrong with it, and where. */
      readonly issues: readonly Issue[];
    };

/** Decodes a response of a YuniKorn core into effects, in processing order. Never throws. */
export function decodeEffects(received: Received): DecodedEffects {
  const read = readMessage(schemas, received);
  return read.ok ? { ok: true, effects: read.value } : read;
}
