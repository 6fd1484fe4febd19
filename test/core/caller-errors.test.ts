import { expect, test } from "vitest";
import { advance, createState } from "../../src/index.js";
import { aConfig, aNode } from "../../src/testing/index.js";

const config = aConfig();
const state = createState({ config });
const node = aNode("n1", "gpu=1");

test.each([
  [createState, [{}], /`config` must be .*, got undefined$/],
  [createState, [{ config: { ok: true, config } }], /`config` must be .*, got \{ ok, config \}$/],
  [createState, [{ config, choices: { startGate: "fits" } }], /`choices.startGate` .* got "fits"$/],
  [advance, [{ state }, {}, 0], /`state` must be a scheduler state, got \{ state \}$/],
  [advance, [state, [node], 0], /`input` must be .*, got an array$/],
  [advance, [state, { requests: node }, 0], /`input.requests` must be an array, got \{ /],
  [advance, [state, { requests: [{ kind: "addNode" }] }, 0], /`request.kind` .* got "addNode"$/],
])("a mistake in untyped code names the argument and its value (%#)", (call, args, message) => {
  expect(() => Reflect.apply(call, undefined, args)).toThrow(message);
});
