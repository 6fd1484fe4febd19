import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { Fingerprint, hash } from "../../src/query/hash.js";
import { aConfig, aNode } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

/** FNV-1a with 64 bits, published test vectors. */
const vectors: readonly [string, string][] = [
  ["", "cbf29ce484222325"],
  ["a", "af63dc4c8601ec8c"],
  ["b", "af63df4c8601f1a5"],
  ["foobar", "85944171f73967e8"],
];

test("the fingerprint of a text is FNV-1a", () => {
  for (const [text, expected] of vectors) expect(hashText(text)).toBe(expected);
});

test("the halves carry into each other exactly as in whole numbers", () => {
  let text = "";
  let expected = 0xcbf29ce484222325n;
  for (let i = 0; i < 2000; i++) {
    const unit = (i * 7919) % 65_536;
    text += String.fromCharCode(unit);
    expected = BigInt.asUintN(64, (expected ^ BigInt(unit)) * 0x100000001b3n);
    expect(hashText(text)).toBe(expected.toString(16).padStart(16, "0"));
  }
});

test("a non-ASCII character does not collide with two ASCII characters", () => {
  expect(hashText("\u4142")).not.toBe(hashText("BA"));
  expect(hashText("\u4142")).not.toBe(hashText("AB"));
});

test("a hundred thousand near texts have a hundred thousand fingerprints", slow, () => {
  const seen = new Set<string>();
  for (let i = 0; i < 100_000; i++) seen.add(hashText(`{"key":"application-${i}"}`));
  expect(seen.size).toBe(100_000);
});

test("X-01 equal states have equal hashes, whatever their history", () => {
  const nodes = [aNode("n1", "vcore=3"), aNode("n2", "memory=4")];
  const state = stateWith(nodes);
  expect(hash(state)).toMatch(/^[0-9a-f]{16}$/);
  expect(hash(stateWith([...nodes].reverse()))).toBe(hash(state));
  expect(hash({ ...state, now: 2 })).not.toBe(hash(state));
  expect(hash(stateWith(nodes.slice(1)))).not.toBe(hash(state));
});

function stateWith(requests: readonly Request[]): SchedulerState {
  return advance(createState({ config: aConfig() }), { requests }, 1).state;
}

function hashText(text: string): string {
  const fingerprint = new Fingerprint();
  fingerprint.add(text);
  return fingerprint.hex();
}
