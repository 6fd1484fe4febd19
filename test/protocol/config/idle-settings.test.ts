import { describe, expect, test } from "vitest";
import { jobRequests, machineRequest, openPool } from "../../../src/host/index.js";
import { advance, createState } from "../../../src/index.js";
import {
  configureRequest,
  decodeConfig,
  decodeConfigFile,
} from "../../../src/protocol/config/index.js";
import { leafFile, queueFile } from "../../support/queue-files.js";

const messagesOf = ({ warnings = [] }) => warnings.map(({ message }) => message);
const only = (text: string) => [expect.stringContaining(text)];
const properties = { "preemption.policy": "disabled" };
const byTag = { name: "tag", value: "namespace", create: true };

function startWarnings(config: object, options: object = { profile: "batch" }): string[] {
  const messages = [];
  createState({ config, ...options, warn: (message) => messages.push(message) });
  return messages;
}

describe("Q-99 a property above dynamic queues", () => {
  const team = { name: "team", queues: [{ name: "a" }] };
  const inTeam = { ...byTag, parent: { name: "fixed", value: "team" } };
  const onTeam = { queues: [{ ...team, properties }] };
  const decode = (root, rule) => decodeConfig(queueFile(root, { placementrules: [rule] }));

  test.each([
    ["root", { properties }, byTag],
    ["root", { properties, queues: [team] }, { name: "provided", create: true }],
    ["root", { properties }, { ...byTag, parent: byTag }],
    ["root.team", { properties, queues: [team] }, inTeam],
    ["root.team", onTeam, { ...byTag, parent: { name: "user" } }],
    ["root.team", onTeam, { name: "fixed", value: "root.team.b", create: true }],
  ])("is reported once for %s in %j with %j", (path, root, rule) => {
    const decoded = decode(root, rule);
    expect(messagesOf(decoded)).toEqual([
      `dynamic queues below ${path} do not inherit preemption.policy; set it in childtemplate.properties`,
    ]);
    expect(startWarnings(decoded.config)).toEqual([]);
  });

  test("names the inherited template, whose quotas a new one would drop", () => {
    const root = { ...onTeam, childtemplate: { maxapplications: 2 } };
    expect(messagesOf(decode(root, inTeam))).toEqual(
      only("of root, or in a full copy of that template in root.team"),
    );
  });

  test.each([
    [{ properties, childtemplate: { properties } }, byTag],
    [{ ...onTeam, childtemplate: { properties } }, inTeam],
    [{ properties }, { ...byTag, create: false }],
    [{ properties: { "preemption.policy": "fence", "preemption.maxgraceperiod": "1m" } }, byTag],
    [{ properties: { "application.sort.policy": "fifo" } }, byTag],
    [onTeam, byTag],
    [onTeam, { name: "fixed", value: "root.team.a", create: true }],
  ])("is not reported in %j with %j", (root, rule) => {
    expect(messagesOf(decode(root, rule))).toEqual([]);
  });
});

describe("a config object", () => {
  const configOf = (root, more = {}) => ({
    partitions: [{ name: "default", root: { name: "root", ...root }, ...more }],
  });

  test.each([
    ["preemption.policy", { properties }],
    ["preemption.maxgraceperiod", { properties: { "preemption.maxgraceperiod": "1m" } }],
    ["preemption.lostworkbudget", { properties: { "preemption.lostworkbudget": "5%" } }],
    ["application.sort.policy", { applicationSortPolicy: "fair" }],
  ])("is told that each leaf needs %s", (name, setting) => {
    const queues = [{ name: "a", ...setting }];
    expect(startWarnings(configOf({ ...setting, queues }))).toEqual([]);
    queues.push({ name: "b" }, { name: "c" });
    expect(startWarnings(configOf({ ...setting, queues }))).toEqual(
      only(`${name}; set it on each leaf`),
    );
  });

  test("is told that dynamic leaves need a template", () => {
    const config = configOf({ properties }, { placementRules: [byTag] });
    expect(startWarnings(config)).toEqual(only("template.properties"));
  });

  test.each([
    ["preemption.enabled", only("known: preemption.policy")],
    ["my.own.note", []],
  ])("and a file treat the unknown property %s alike", (name, expected) => {
    const root = { properties: { [name]: "false" } };
    expect(startWarnings(configOf(root))).toEqual(expected);
    expect(messagesOf(decodeConfig(leafFile(root)))).toEqual(expected);
  });
});

test.each([
  ["preemption.withinqueue", "enabled"],
  ["preemption.consolidation", "always"],
  ["fairshare.reclaim", "enabled"],
])("%s names the profile batch, at the start and at a reload", (name, value) => {
  const file = queueFile({ properties: { [name]: value }, queues: [{ name: "a" }] });
  const expected = [expect.stringMatching(`${name} .* profile batch`)];
  expect(startWarnings(decodeConfig(file).config)).toEqual([]);
  expect(startWarnings(decodeConfig(file).config, { profile: "classic" })).toEqual(expected);
  const state = createState({ ...decodeConfig(leafFile({})), profile: "classic" });
  expect(messagesOf(advance(state, { requests: [configureRequest(file)] }, 0).response)).toEqual(
    expected,
  );
});

describe("a quota under another name than that of the nodes", () => {
  const max = { "nvidia.com/gpu": 2 };
  const machine = (name: string) => ({ name, capacity: { gpu: 8 } });
  const expected = only('write "gpu" in the queues');

  /** The warnings for a node, a second node, a job and a reload, each in a call of its own. */
  function warningsByCall(file: object) {
    let state = createState({ config: decodeConfig(file).config, profile: "batch" });
    const job = jobRequests({ id: "j", queue: "root.a", each: { gpu: 1 } });
    const nodes = ["m", "n"].map((name) => [machineRequest(machine(name))]);
    return [...nodes, job, [configureRequest(file)]].map((requests) => {
      const next = advance(state, { requests }, 0);
      state = next.state;
      return messagesOf(next.response);
    });
  }

  test.each([
    { resources: { max } },
    { resources: { guaranteed: max } },
    { limits: [{ limit: "each", users: ["*"], maxresources: max }] },
    { parent: true, childtemplate: { resources: { max } } },
  ])("is reported once per load: %j", (queue) => {
    expect(warningsByCall(leafFile(queue))).toEqual([expected, [], [], expected]);
  });

  test("is not reported if it has both names", () => {
    expect(warningsByCall(leafFile({ resources: { max: { ...max, gpu: 2 } } })).flat()).toEqual([]);
  });

  test("reaches the log of a pool", async () => {
    const messages = [];
    const pool = await openPool({
      queues: leafFile({ resources: { max } }),
      machines: [machine("m"), machine("n")],
      start: () => undefined,
      warn: (message) => messages.push(message),
    });
    await pool.close();
    expect(messages).toEqual(expected);
  });
});

test.each([
  ["nested deeper", (alias) => `${"[".repeat(240)}${alias}${"]".repeat(240)}`],
  ["too many values", (alias) => `[${Array(9).fill(alias).join(", ")}]`],
])("Helm values that aliases inflate get the error '%s'", (message, wrap) => {
  const lines = Array.from({ length: 25 }, (_, i) => `a${i + 1}: &a${i + 1} ${wrap(`*a${i}`)}\n`);
  const { issues } = decodeConfigFile(
    `a0: &a0 [1]\n${lines.join("")}chart: { yunikornDefaults: {} }`,
  );
  expect(issues[0].message).toContain(message);
});
