import { describe, expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { StatusThrottle } from "../../../src/kubernetes/control/status-throttle.js";
import { StatusWriter } from "../../../src/kubernetes/control/status-writer.js";
import type { WaitingPod } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { type Asked, fakeApi } from "./fake-api.js";

/** `a full 60 of 64`: the pod, then the sentence, which begins with the kind of its obstacle. */
function waiting(text: string): WaitingPod {
  const [name = "", kind = ""] = text.split(" ");
  return {
    uid: `uid-${name}`,
    namespace: "lab",
    name,
    queue: "root.lab",
    kind: kind === "full" ? "account-full" : "no-node",
    sentence: text.slice(name.length + 1),
    wantsNode: kind === "node",
  };
}

describe("status throttling", () => {
  /** The pending pods at each second, and the updates that are due then. */
  type Moment = readonly [second: number, waiting: readonly string[], reported: readonly string[]];

  test.each<[string, readonly Moment[]]>([
    [
      "a pod that is pending for over a second, once",
      [
        [0, ["a full 1"], []],
        [0.5, ["a full 1", "b full 1"], []],
        [1, ["a full 1", "b full 1"], ["a"]],
        [2, ["a full 1", "b full 1"], ["b"]],
        [1700, ["a full 1", "b full 1"], []],
      ],
    ],
    [
      "another kind of obstacle soon, other details later",
      [
        [0, ["a full 1"], []],
        [1, ["a full 1"], ["a"]],
        [5, ["a node 1"], []],
        [6, ["a node 1"], ["a"]],
        [35, ["a node 2"], []],
        [36, ["a node 3"], ["a"]],
      ],
    ],
    [
      "nobody whose obstacle is the old one again",
      [
        [0, ["a full 1"], []],
        [1, ["a full 1"], ["a"]],
        [4, ["a node 1"], []],
        [40, ["a full 1"], []],
      ],
    ],
    [
      "all again before their events expire",
      [
        [0, ["a full 1"], []],
        [1, ["a full 1"], ["a"]],
        [1801, ["a full 1"], ["a"]],
      ],
    ],
    [
      "three a second, first writes first, then the oldest",
      [
        [0, ["a full 1", "b full 1"], []],
        [1, ["a full 1"], ["a"]],
        [2, ["b full 1"], ["b"]],
        [99, ["a full 2", "b full 2", "c full 1", "d full 1", "e node 1"], ["a", "b"]],
        [100, ["a node 3", "b full 3", "c full 1", "d full 1", "e node 1"], ["c", "d", "e"]],
        [105, ["a node 3", "b node 3", "c node 1", "d node 1", "e full 1"], ["a", "b", "c"]],
        [106, ["c full 1", "d node 1", "e full 1"], ["d", "e"]],
      ],
    ],
  ])("%s", (_, moments) => {
    const plan = new StatusThrottle(3, 3);
    for (const [second, pods, reported] of moments) {
      const chosen = plan.choose(pods.map(waiting), second * 1000);
      expect([second, chosen.map(({ pod }) => pod.name)]).toEqual([second, reported]);
    }
  });

  test("updates for many pending pods are rate-limited", () => {
    const plan = new StatusThrottle(20);
    const pods = Array.from({ length: 2_000 }, (_, i) => waiting(`p${i} full ${i}`));
    const reported = new Set<string>();
    for (let second = 0; second <= 100; second++) {
      for (const { pod } of plan.choose(pods, second * 1000)) reported.add(pod.uid);
      expect(reported.size).toBeLessThanOrEqual(20 * (second + 1));
    }
    expect(reported.size).toBe(2_000);
  });
});

describe("what is written", () => {
  function start(answer: (asked: Asked) => unknown = () => ({})) {
    const api = fakeApi(answer);
    const faults: (number | null)[] = [];
    const writer = new StatusWriter(api, ({ status }) => faults.push(status));
    const update = async (second: number, ...pods: readonly string[]) => {
      const before = api.asked.length;
      await writer.update(pods.map(waiting), second * 1000);
      return api.asked.slice(before);
    };
    return { update, faults };
  }

  const brief = (asked: readonly Asked[]) =>
    asked.map(({ method, path }) => `${method} ${path.replace("/api/v1/namespaces/lab/", "")}`);

  test("the condition and an event", async () => {
    const { update } = start();
    expect(await update(0, "a full 1")).toEqual([]);
    const [condition, event] = await update(2, "a full 1");
    const time = "1970-01-01T00:00:02Z";
    expect(condition).toEqual({
      method: "PATCH",
      path: "/api/v1/namespaces/lab/pods/a/status",
      body: {
        metadata: { uid: "uid-a" },
        status: {
          nominatedNodeName: null,
          conditions: [
            {
              type: "PodScheduled",
              status: "False",
              reason: "SchedulingSkipped",
              message: "full 1",
              lastTransitionTime: time,
            },
          ],
        },
      },
    });
    expect(event).toMatchObject({
      method: "POST",
      path: "/api/v1/namespaces/lab/events",
      body: { reason: "FailedScheduling", message: "full 1", count: 1, firstTimestamp: time },
    });
  });

  test("the condition of a pod that was bound meanwhile is restored", async () => {
    const { update } = start(({ path }) =>
      path.includes("pods") ? { spec: { nodeName: "n" } } : {},
    );
    await update(0, "a full 1");
    const [, healed] = await update(1, "a full 1");
    const conditions = [expect.objectContaining({ type: "PodScheduled", status: "True" })];
    expect(healed?.body).toMatchObject({ status: { conditions } });
  });

  test("an autoscaler is asked for a node where that would help", async () => {
    const { update } = start();
    await update(0, "a node 1");
    const [condition] = await update(1, "a node 1");
    const conditions = [expect.objectContaining({ reason: "Unschedulable" })];
    expect(condition?.body).toMatchObject({ status: { conditions } });
  });

  test("an event of the same kind is counted up, one of another kind is new", async () => {
    const { update } = start();
    await update(0, "a full 1");
    await update(1, "a full 1");
    const [condition, event] = await update(40, "a full 2");
    expect(JSON.stringify(condition)).not.toContain("lastTransitionTime");
    expect(event).toEqual({
      method: "PATCH",
      path: "/api/v1/namespaces/lab/events/uid-a.account-full",
      body: { count: 2, lastTimestamp: "1970-01-01T00:00:40Z", message: "full 2" },
    });
    expect(brief(await update(50, "a node 2"))).toEqual(["PATCH pods/a/status", "POST events"]);
  });

  test("an event may be there already, or have expired", async () => {
    const refused = new Set([1, 4]);
    let events = 0;
    const { update, faults } = start(({ method, path }) => {
      if (!path.includes("events")) return;
      if (refused.has(events++)) throw new ApiError(method === "POST" ? 409 : 404, "");
    });
    await update(0, "a full 1", "b full 1");
    const first = ["PATCH pods/a/status", "POST events"];
    expect(brief(await update(1, "a full 1"))).toEqual(first);
    const both = ["PATCH pods/b/status", "POST events", "PATCH events/uid-b.account-full"];
    expect(brief(await update(2, "b full 1"))).toEqual(both);
    await update(50, "a full 2");
    const expired = ["PATCH pods/a/status", "PATCH events/uid-a.account-full", "POST events"];
    expect(brief(await update(90, "a full 3"))).toEqual(expired);
    expect(faults).toEqual([]);
  });

  test("what could not be written is written later", async () => {
    let status: number | null = 500;
    const { update, faults } = start(() => {
      if (status !== 200) throw new ApiError(status, "");
    });
    await update(0, "a full 1");
    await update(1, "a full 1");
    status = 404;
    expect(await update(30, "a full 1")).toHaveLength(0);
    expect(await update(31, "a full 1")).toHaveLength(1);
    status = 200;
    expect(await update(61, "a full 1")).toHaveLength(2);
    expect(faults).toEqual([500]);
  });

  test("calls do not overlap, and old records are dropped", async () => {
    const { update } = start();
    await update(0, "a full 1");
    const [reported] = await Promise.all([update(1, "a full 1"), update(99, "a full 2")]);
    expect(brief(reported)).toEqual(["PATCH pods/a/status", "POST events"]);
    await update(99);
    await update(100, "a full 2");
    expect(brief(await update(101, "a full 2"))).toEqual(["PATCH pods/a/status", "POST events"]);
  });
});

test("the first jobs of a queue get their messages before a long backlog", () => {
  const throttle = new StatusThrottle(1, 1);
  const pods = [{ ...waiting("a full"), backlogKey: "21 to 50" }, waiting("b full")];
  throttle.choose(pods, 0);
  expect(throttle.choose(pods, 1000).map(({ pod }) => pod.name)).toEqual(["b"]);
});
