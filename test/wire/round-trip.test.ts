import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import { decodeRequests, encodeRequests, type RequestEnvelope } from "../../src/wire/index.js";
import { anyRequest } from "../support/any-request.js";
import { checkProperty, sampled } from "../support/tiers.js";

/** Requests without what the wire has no word for. */
const encodable = anyRequest.filter(({ kind }) => kind !== "releaseAsk").map(withoutUnsupported);

test("requests come back from the wire as they were, in their order", sampled, async () => {
  await checkProperty(
    fc.property(fc.array(encodable, { maxLength: 8 }), fc.boolean(), (requests, asText) => {
      const envelopes = encode(requests);
      const sent = asText ? JSON.parse(JSON.stringify(envelopes)) : envelopes;
      expect(sent.flatMap(decode)).toEqual(requests);
    }),
    { numRuns: 500 },
  );
});

test("no two neighbours could have gone in one message", async () => {
  await fc.assert(
    fc.property(fc.array(encodable, { maxLength: 8 }), (requests) => {
      const envelopes = encode(requests);
      envelopes.slice(1).forEach((next, i) => {
        const before = envelopes[i];
        if (before?.call !== next.call) return;
        expect(decode(before).at(-1)?.kind).toMatch(/^(removeApplication|releaseAllocation)$/);
        expect(decode(next)[0]?.kind).toMatch(/^(addApplication|ask|allocation)$/);
      });
    }),
  );
});

function encode(requests: readonly Request[]): readonly RequestEnvelope[] {
  const encoded = encodeRequests(requests, "rm");
  if (!encoded.ok) throw new Error(JSON.stringify(encoded.issues));
  return encoded.envelopes;
}

function decode(envelope: RequestEnvelope): readonly Request[] {
  const decoded = decodeRequests(envelope, { rmIDs: ["rm"] });
  if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
  return decoded.requests;
}

function withoutUnsupported(request: Request): Request {
  switch (request.kind) {
    case "ask": {
      const { maxAllocations: _, executionTimeoutMilliSeconds: __, ...rest } = request;
      return rest;
    }
    case "allocation":
      return { ...request, nodeID: `n${request.nodeID}` };
    case "node": {
      const { existingAllocations: _, attributes, ...rest } = request;
      return attributes === undefined ? rest : { ...rest, attributes: { ...attributes, a: "b" } };
    }
    default:
      return request;
  }
}
