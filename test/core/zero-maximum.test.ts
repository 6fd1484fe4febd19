import { describe, expect, test } from "vitest";
import { advance, createState, listAllocations } from "../../src/index.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { aNode, anApplication, anAsk } from "../../src/testing/index.js";

const noGpus = { resources: { max: { gpu: 0 } } };
const zeroTag = { "namespace.resourcequota": '{"resources":{"gpu":{}}}' };

function decode(queue: object) {
  const root = { name: "root", submitacl: "*", queues: [{ name: "a", parent: true, ...queue }] };
  const placementrules = [{ name: "provided", create: true }];
  const decoded = decodeConfig({
    partitions: [{ name: "default", placementrules, queues: [root] }],
  });
  expect(decoded.warnings).toEqual([]);
  return decoded.config;
}

describe.each(["batch", "modern", "classic"] as const)("Q-57 under %s", (profile) => {
  /** Which of an ask for a GPU and one for memory start in `root.a.b`. */
  function started(config, tags = {}, reloads = []): string[] {
    const warnings = [];
    const state = createState({ config, profile, warn: (text) => warnings.push(text) });
    const requests = [
      aNode("n1", "gpu=8 m=8"),
      { ...anApplication("job"), queueName: "root.a.b", tags },
      ...reloads.map((each) => ({ kind: "configure", config: each })),
      anAsk("job", "gpu", "gpu=1"),
      anAsk("job", "memory", "m=1"),
    ];
    expect(warnings).toEqual([]);
    return listAllocations(advance(state, { requests }, 1).state).map((it) => it.allocationKey);
  }

  test.each([
    ["a leaf", { queues: [{ name: "b", ...noGpus }] }],
    ["a parent", noGpus],
    ["a template", { childtemplate: noGpus }],
    ["a limit", { limits: [{ users: ["*"], maxresources: { gpu: 0 } }] }],
  ])("zero forbids a resource in %s, also after a reload", (_, queue) => {
    expect(started(decode(queue))).toEqual(["memory"]);
    expect(started(decode({}), {}, [decode(queue)])).toEqual(["memory"]);
  });

  test("so it does in a tag", () => {
    expect(started(decode({}), zeroTag)).toEqual(["memory"]);
  });

  test("so it does in a configuration object", () => {
    const a = { name: "a", max: { gpu: 0 }, queues: [{ name: "b" }] };
    const root = { name: "root", submitAcl: "*", queues: [a] };
    expect(started({ partitions: [{ name: "default", root }] })).toEqual(["memory"]);
  });

  test("an empty maximum is unset", () => {
    expect(started(decode({ resources: { max: {} } }))).toHaveLength(2);
  });
});
