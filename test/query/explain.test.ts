import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { explain } from "../../src/query/explain.js";
import { renderExplanation } from "../../src/query/render-explanation.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { applyRemedy } from "../support/apply-remedy.js";
import { obstacleCases, playCase } from "../support/obstacle-cases.js";

const question = { applicationID: "x", allocationKey: "k" };

describe("L-01, L-02 explain agrees with obstacles, and each remedy helps", () => {
  test.each(Object.entries(obstacleCases))("%s", (_, { obstacle, ...played }) => {
    const state = playCase(played);
    const explanation = explain(state, question);
    expect(explanation?.obstacle).toEqual(obstacle);
    const remedies = explanation?.remedies ?? [];
    expect(remedies).not.toEqual([]);
    for (const remedy of remedies) {
      const after = explain(applyRemedy(state, "x", remedy), question)?.obstacle;
      expect([
        remedy,
        after === null || (!remedy.isEnough && after?.kind !== obstacle.kind),
      ]).toEqual([remedy, true]);
    }
  });
});

test("L-01, Q-192 a user limit two levels up blocks a job whose queue has headroom", () => {
  const config = aConfig(
    "root.science limit users=ann gpu=16",
    "root.science.lab max gpu=64",
    "root.science.lab.train max gpu=24",
    "root.science.lab.other",
  );
  const ann = (id: string, queue: string) =>
    anApplication(id, { queueName: `root.science.lab.${queue}`, ugi: { user: "ann" } });
  const requests = [
    ...["n1", "n2", "n3", "n4"].map((id) => aNode(id, "gpu=16")),
    ...[ann("early", "train"), anAsk("early", "e", "gpu=10")],
    ...[ann("job", "train"), anAsk("job", "worker", "gpu=8")],
  ];
  const { state } = advance(createState({ config }), { requests }, 0);
  const explanation = explain(state, { applicationID: "job" });
  expect(explanation).toMatchObject({
    obstacle: { kind: "account-full", resource: "gpu", used: 10, max: 16, wanted: 8 },
    level: { kind: "user", path: "root.science", name: "ann" },
    left: { resource: "gpu", amount: 14 },
    holders: [{ applicationID: "early" }],
    nodes: { total: 4, suitable: 3, full: 1 },
  });
  expect(explanation && renderExplanation(explanation)).toBe(
    'Ask "worker" of application "job" is pending: the limit of user "ann" in queue ' +
      "root.science has insufficient headroom: 10 of 16 gpu in use, 8 requested. Queue " +
      'root.science.lab.train itself has 14 gpu left. Largest consumer: "early" (10 gpu). To ' +
      'unblock it, raise the limit of user "ann" in queue root.science by 2 gpu to 18, ' +
      'or stop "early".',
  );
});

test("an unknown application, or one with nothing pending, has no explanation", () => {
  const requests = [aNode("n1", "m=1"), anApplication("x"), anAsk("x", "k", "m=1")];
  const { state } = advance(createState({ config: aConfig() }), { requests }, 0);
  expect(explain(state, { applicationID: "x" })).toBeUndefined();
  expect(explain(state, { applicationID: "y" })).toBeUndefined();
  expect(explain(state, { applicationID: "x", partitionName: "other" })).toBeUndefined();
});

test("C-17, Q-139, Q-145 the position lists what is ahead, and by which sort key", () => {
  const config = aConfig("root.a", "root.b", "root.c guaranteed m=10");
  const first = [aNode("n1", "m=10"), anApplication("old"), anAsk("old", "o", "m=2")];
  const waiting = [
    ["b-app", "root.b", 9],
    ["older", "root.a", 0],
    ["x", "root.a", 0],
    ["urgent", "root.a", 5],
    ["later", "root.a", 0],
    ["c-app", "root.c", 0],
  ] as const;
  const state = waiting.reduce(
    (before, [id, queueName, priority]) => {
      const requests = [
        anApplication(id, { queueName }),
        anAsk(id, `${id}-1`, "m=5", { priority }),
      ];
      return advance(before, { requests, maxSteps: 0 }, before.now + 1).state;
    },
    advance(createState({ config }), { requests: first }, 0).state,
  );
  expect(explain(state, { applicationID: "x" })?.turn).toEqual({
    isNext: false,
    ahead: 2,
    applications: [
      { name: "urgent", by: "priority" },
      { name: "older", by: "age" },
    ],
    queues: [{ name: "root.b", by: "priority" }],
  });
  expect(explain(state, { applicationID: "c-app" })?.turn.queues).toEqual([
    { name: "root.b", by: "priority" },
    { name: "root.a", by: "priority" },
  ]);
  expect(explain(state, { applicationID: "b-app" })?.turn.isNext).toBe(true);
});
