import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import type { QueueConfig } from "../../src/core/model/config.js";
import { defaultCaps } from "../../src/core/model/profile/caps.js";
import {
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";

function configOf(root: Partial<QueueConfig>) {
  return { partitions: [{ name: "default", root: { name: "root", ...root } }] };
}

describe("a configuration is rejected, not half obeyed", () => {
  test("names that occur twice", () => {
    const [partition] = configOf({}).partitions;
    const twice = partition === undefined ? [] : [partition, partition];
    expect(() => createState({ config: { partitions: twice } })).toThrow(
      "duplicate partition name",
    );
    const queues = [{ name: "a" }, { name: "a" }];
    expect(() => createState({ config: configOf({ queues }) })).toThrow("duplicate queue name");
  });

  test("an unknown profile", () => {
    const profile: string = "classik";
    expect(() =>
      createState({ config: configOf({}), ...JSON.parse(`{"profile":"${profile}"}`) }),
    ).toThrow(/`profile` must be one of classic, .*, got "classik"/);
  });

  test.each([Number.NaN, 1.5, -1])("a delay of %s", (waiting) => {
    expect(() => createState({ config: configOf({}), timing: { waiting } })).toThrow(
      `\`timing.waiting\` must be a non-negative integer, got ${waiting}`,
    );
  });

  test.each([Number.NaN, 1.5, -1])("L-21 a cap of %s", (taskGroups) => {
    expect(() => createState({ config: configOf({}), caps: { taskGroups } })).toThrow(
      "`caps.taskGroups` must be a non-negative integer",
    );
  });
});

test("C-04 every delay is in the state and can be overridden", () => {
  const timing = { placeholderTimeout: 20, starting: 30, waiting: 40, expiry: 50 };
  const requests = [
    ...[aNode("n1", "m=9"), aGang("g", "m=1"), aPlaceholder("g", "ph", "m=1", "tg")],
    ...[anApplication("starts"), anAsk("starts", "k", "m=1")],
    ...[anApplication("waits"), anAsk("waits", "k", "m=1")],
    ...[anApplication("ends"), anAsk("ends", "k", "m=1")],
  ];
  const config = configOf({ submitAcl: "*", queues: [{ name: "a" }] });
  const start = advance(createState({ config, timing, profile: "classic" }), { requests }, 0).state;
  const ends = [
    aRelease("waits", "k"),
    { kind: "removeApplication", applicationID: "ends" } as const,
  ];
  const { state } = advance(start, { requests: ends }, 1);
  expect(state.profile.timing).toMatchObject(timing);
  const timers = [...(state.partitions[0]?.timers.rows() ?? [])];
  const due = timers.map(({ subject, dueAt }) => [subject, dueAt]);
  expect(Object.fromEntries(due)).toEqual({ g: 20, starts: 30, waits: 41, "ends-0": 51 });
});

/** Who is accepted, of a queue tree and a list of submissions. */
function accepted(queue: QueueConfig, ...requests: Request[]): string[] {
  const start = createState({ config: configOf({ queues: [queue] }) });
  const { response } = advance(start, { requests }, 0);
  return response.acceptedApplications.map(({ applicationID }) => applicationID);
}

describe("submit access", () => {
  const ask = (id: string, user: string, ...groups: string[]) =>
    anApplication(id, { queueName: "root.p.a", ugi: { user, groups } });
  const everybody = [ask("1", "al"), ask("2", "bob"), ask("3", "x", "dev"), ask("4", "op", "ops")];

  test("Q-127, Q-129 is granted by an ACL of the queue or an ancestor", () => {
    const leaf = { name: "a", submitAcl: "al", adminAcl: " ops" };
    expect(accepted({ name: "p", submitAcl: "bob dev", queues: [leaf] }, ...everybody)).toEqual([
      "1",
      "2",
      "3",
      "4",
    ]);
    expect(accepted({ name: "p", queues: [leaf] }, ...everybody)).toEqual(["1", "4"]);
  });

  test("Q-127 is denied without any ACL", () => {
    expect(accepted({ name: "p", queues: [{ name: "a" }] }, ...everybody)).toEqual([]);
  });
});

test("L-21 the caps are those of the documentation", () => {
  const text = readFileSync(new URL("../../docs/reference/profiles.md", import.meta.url), "utf8");
  const rows = [...text.matchAll(/^\| `(\w+)` \| (\d+) \|[^|\n]*\|[^|\n]*\|$/gm)];
  const documented = rows.map(([, cap = "", most]) => [cap, Number(most)]);
  expect(Object.fromEntries(documented)).toEqual({ ...defaultCaps });
});

test("Q-91, Q-94, G-17 above maxapplications an application waits until another finishes", () => {
  const queues = [
    { name: "p", maxApplications: 1, queues: [{ name: "a" }, { name: "b" }] },
    { name: "c" },
  ];
  const start = createState({ config: configOf({ submitAcl: "*", queues }) });
  const requests = [
    aNode("n1", "m=10"),
    ...["root.p.a", "root.p.b", "root.c"].flatMap((queueName, i) => [
      anApplication(`app-${i}`, { queueName }),
      anAsk(`app-${i}`, "k", "m=1"),
    ]),
  ];
  const first = advance(start, { requests }, 0);
  const placed = first.response.newAllocations.map(({ applicationID }) => applicationID);
  expect(placed).toEqual(["app-0", "app-2"]);

  const done = { kind: "removeApplication", applicationID: "app-0" } as const;
  const second = advance(first.state, { requests: [done] }, 1);
  expect(second.response.newAllocations.map(({ applicationID }) => applicationID)).toEqual([
    "app-1",
  ]);
});
