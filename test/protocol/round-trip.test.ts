import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Input } from "../../src/core/contract/input.js";
import { decodeInput } from "../../src/protocol/decode-input.js";
import { canonicalJson } from "../../src/query/canonical.js";
import { anyAsk, anyRequest } from "../support/any-request.js";

const input: fc.Arbitrary<Input> = fc.record(
  { requests: fc.array(anyRequest, { maxLength: 8 }), maxSteps: fc.maxSafeNat() },
  { requiredKeys: [] },
);

test("what the core's types allow comes out of the door equal to what went in", async () => {
  await fc.assert(
    fc.property(input, (given) => {
      expect(decodeInput(given)).toEqual({ ok: true, input: given });
    }),
  );
});

test("what came through once comes through again as JSON, equal to the byte", async () => {
  await fc.assert(
    fc.property(input, (given) => {
      const text = canonicalJson(given);
      const decoded = decodeInput(JSON.parse(text));
      expect(decoded.ok && canonicalJson(decoded.input)).toBe(text);
    }),
  );
});

test("Q-06 amounts as bigint or decimal text mean the same as numbers", async () => {
  await fc.assert(
    fc.property(anyAsk, fc.constantFrom(String, BigInt), (given, form) => {
      const entries = Object.entries(given.resourceAsk).map(([type, n]) => [type, form(n)]);
      const resourceAsk = Object.assign(Object.create(null), Object.fromEntries(entries));
      const decoded = decodeInput({ requests: [{ ...given, resourceAsk }] });
      expect(decoded).toEqual({ ok: true, input: { requests: [given] } });
    }),
  );
});
