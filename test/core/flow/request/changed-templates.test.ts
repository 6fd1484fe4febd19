import { describe, expect, test } from "vitest";
import { advance, checkInvariants, createState, listAllocations } from "../../../../src/index.js";
import { configureRequest } from "../../../../src/protocol/config/index.js";
import { restore, snapshot } from "../../../../src/protocol/index.js";
import { aNode, anApplication, anAsk } from "../../../../src/testing/index.js";

const reload = (template: string) =>
  configureRequest(`partitions: [{ name: default, placementrules: [{ name: provided, create: true }],
    queues: [{ name: root, submitacl: "*", childtemplate: { ${template} } }] }]`);
const max = (gpus: number) => `resources: { max: { gpu: ${gpus} } }`;
const quotaTag = (value: number) => ({
  "namespace.resourcequota": JSON.stringify({ resources: { gpu: { value } } }),
});
const leaf = "root.team.ada";

describe.each(["batch", "modern", "classic"] as const)("Q-99 under %s", (profile) => {
  function send(state, ...requests) {
    const next = advance(state, { requests }, state.now + 1000).state;
    expect(checkInvariants(next)).toEqual([]);
    return next;
  }

  /** Eight asks of one GPU in a dynamic leaf. */
  function busy(template: string, tags = {}) {
    const asks = Array.from({ length: 8 }, (_, i) => anAsk("job", `k${i}`, "gpu=1"));
    const job = { ...anApplication("job"), queueName: leaf, tags };
    const state = createState({ config: reload(template).config, profile });
    return send(state, aNode("n1", "gpu=8"), job, ...asks);
  }

  const settingsIn = (state) => state.partitions[0].queues.get(leaf).settings;
  const running = (state) => listAllocations(state).length;

  test("a raised or removed maximum starts waiting work, and a lowered one stops none", () => {
    const raised = send(busy(max(2)), reload(max(6)));
    const lowered = send(raised, reload(max(1)));
    expect([raised, lowered, send(lowered, reload(""))].map(running)).toEqual([6, 6, 8]);
    expect(settingsIn(lowered).max.max).toEqual({ gpu: 1 });
  });

  test("guarantees, counts and properties follow too", () => {
    const template = `maxapplications: 3, resources: { guaranteed: { gpu: 2 } },
      properties: { priority.offset: "7" }`;
    expect(settingsIn(send(busy(max(2)), reload(template)))).toMatchObject({
      guaranteed: { max: { gpu: 2 } },
      maxApplications: 3,
      priorityOffset: 7,
    });
  });

  test.each([2, 3])("a tag's maximum of %i stays, also through a snapshot", (gpus) => {
    const { state } = restore(snapshot(busy(max(2), quotaTag(gpus))));
    const next = send(state, reload(max(3)), reload(`maxapplications: 3, ${max(6)}`));
    expect([running(next), settingsIn(next).maxApplications]).toEqual([gpus, 3]);
  });

  test.each([
    ["keeps the maximum of a tag", quotaTag(3), 3, 3],
    ["drops that of an older template", {}, 6, 2],
  ])("a snapshot that does not say what tags have set %s", (_, tags, expected, unedited) => {
    const lines = [...snapshot(busy(max(2), quotaTag(3)))].map((line) =>
      line
        .replace(/,"tagged":\[.*?\]/, "")
        .replace(JSON.stringify(quotaTag(3)), JSON.stringify(tags)),
    );
    expect(lines.join("")).not.toContain('"tagged"');
    const { state } = restore(lines);
    expect(running(send(state, reload(max(6))))).toBe(expected);
    // Also if the template is the same as in the snapshot.
    expect(settingsIn(send(state, reload(max(2)))).max.max).toEqual({ gpu: unedited });
  });

  test("such a snapshot keeps only the bounds that a tag names", () => {
    const stale = busy(`maxapplications: 5, ${max(2)}`, quotaTag(3));
    const leaf = JSON.stringify(settingsIn(stale).path);
    // As if the template had changed since the leaf was created.
    const lines = [...snapshot(stale)].map((line) =>
      line.includes(`"path":${leaf}`)
        ? line
            .replace(/,"tagged":\[.*?\]/, "")
            .replace('"maxApplications":5', '"maxApplications":4')
        : line,
    );
    const { state } = restore(lines);
    expect(settingsIn(state)).toMatchObject({ maxApplications: 4, tagged: ["max"] });
    const next = send(state, reload(`maxapplications: 20, ${max(6)}`));
    expect(settingsIn(next)).toMatchObject({ maxApplications: 20, max: { max: { gpu: 3 } } });
  });
});
