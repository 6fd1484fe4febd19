import { describe, expect, test } from "vitest";
import { Scheduler } from "../../src/host/scheduler.js";
import { aConfig, aNode, anApplication, anAsk, ManualClock } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

const start = { config: aConfig("root.a"), profile: "classic" } as const;
const requests = [aNode("n1", "m=2"), anApplication("app"), anAsk("app", "k-1", "m=2")];
const many = Array.from({ length: 1500 }, (_, i) => anAsk("app", `k${i}`, "m=1"));

function scheduler(clock = new ManualClock()): Scheduler {
  return new Scheduler(start, { clock });
}

describe("a scheduler that holds the state", () => {
  test("X-02 emits each effect in order, then the whole response", () => {
    const it = scheduler();
    const received: string[] = [];
    it.on("effect", (effect) => received.push(effect.kind));
    it.on("ignored", ({ code }) => received.push(code));
    it.on("response", () => received.push("response"));
    it.submit([...requests, aNode("n9", "m=1", { action: "DECOMISSION" })]);
    expect(received).toEqual([
      "acceptedNode",
      "acceptedApplication",
      "updatedApplication",
      "updatedApplication",
      "newAllocation",
      "UNKNOWN_NODE",
      "response",
    ]);
  });

  test("emits each effect under its kind", () => {
    const it = scheduler();
    const received: string[] = [];
    it.on("newAllocation", ({ allocationKey, nodeID }) =>
      received.push(`${allocationKey}@${nodeID}`),
    );
    const end = it.on("acceptedNode", ({ nodeID }) => received.push(nodeID));
    it.submit(requests);
    end();
    it.submit([aNode("n2", "m=1")]);
    expect(received).toEqual(["n1", "k-1@n1"]);
  });

  test("C-231 produces events only for a listener, and emits them before the response", () => {
    const it = scheduler();
    const received: string[] = [];
    it.submit([aNode("n1", "m=1")]);
    const end = it.on("event", ({ detail, objectID }) => received.push(`${detail} ${objectID}`));
    it.on("response", () => received.push("response"));
    it.submit([aNode("n1", "", { action: "DECOMISSION" })]);
    end();
    it.submit([aNode("n2", "m=1")]);
    const [last, ...others] = received.reverse();
    expect([last, others.shift()]).toEqual(["response", "response"]);
    expect(others).toContain("NODE_DECOMISSION n1");
    expect(others.join()).not.toContain("n2");
  });

  test("goes on until nothing is left, however many steps that takes", slow, () => {
    const it = scheduler();
    const calls: [placed: number, more: boolean][] = [];
    it.on("response", ({ newAllocations, more }) => calls.push([newAllocations.length, more]));
    it.submit([aNode("n1", "m=2000"), anApplication("app"), ...many]);
    expect(calls).toEqual([
      [1000, true],
      [500, false],
    ]);
  });

  test("resumes from a given state", () => {
    const first = scheduler();
    first.submit(requests);
    const second = new Scheduler(first.state, { clock: new ManualClock(300_000) });
    expect(second.state).toBe(first.state);
    second.tick();
    expect(second.state.now).toBe(300_000);
  });
});

describe("time", () => {
  test("X-03 it wakes by itself when a timer is due, with one timer at most", () => {
    const clock = new ManualClock();
    const it = scheduler(clock);
    const states: [at: number, state: string][] = [];
    it.on("updatedApplication", ({ at, state }) => states.push([at, state]));
    it.submit(requests);
    it.submit([aNode("n2", "m=1")]);
    expect(it.wakeAt).toBe(300_000);
    expect(clock.waiting).toBe(1);
    clock.moveTo(1_000_000);
    expect(states.at(-1)).toEqual([300_000, "Running"]);
  });

  test("stands still while the clock is behind, and nothing throws", () => {
    const clock = new ManualClock(1_000_000);
    const it = scheduler(clock);
    it.submit(requests);
    clock.setTo(400_000);
    it.submit([anAsk("app", "k-2", "m=1")]);
    expect(it.state.now).toBe(1_000_000);
    clock.moveTo(1_299_999);
    expect(it.state.partitions[0]?.applications.get("app")?.state).toBe("Starting");
    clock.moveTo(1_300_000);
    expect(it.state.partitions[0]?.applications.get("app")?.state).toBe("Running");
  });

  test.each([3_600_000, 365 * 86_400_000])("timers run on after a setback of %i ms", (ms) => {
    const clock = new ManualClock(1000 + ms);
    const it = scheduler(clock);
    it.tick();
    clock.setTo(1000);
    it.submit(requests);
    expect(it.wakeAt).toBe(301_000);
    clock.moveTo(301_000);
    expect(it.state.partitions[0]?.applications.get("app")?.state).toBe("Running");
  });

  test("a clock that was far behind for one call fires no timer early", () => {
    const clock = new ManualClock(1e12);
    const it = scheduler(clock);
    it.submit(requests);
    for (const reading of [0, 1e12 + 5]) {
      clock.setTo(reading);
      it.tick();
    }
    expect([it.state.now, it.wakeAt]).toEqual([1e12 + 5, 1e12 + 300_000]);
  });

  test("a clock may use `this` and return fractions", () => {
    class FineClock {
      private readonly reading = 12.75;
      now(): number {
        return this.reading;
      }
    }
    const it = new Scheduler(start, { clock: new FineClock() });
    it.submit(requests);
    expect(it.state.now).toBe(12);
  });

  test("with a clock without timers, the host calls tick", () => {
    let now = 0;
    const it = new Scheduler(start, { clock: { now: () => now } });
    it.submit(requests);
    now = it.wakeAt ?? 0;
    it.tick();
    expect(it.state.now).toBe(300_000);
  });

  test("once stopped nothing runs, and it takes nothing more", () => {
    const clock = new ManualClock();
    const it = scheduler(clock);
    it.submit(requests);
    it.stop();
    it.stop();
    expect(clock.waiting).toBe(0);
    expect(() => it.submit([])).toThrow("this scheduler was stopped");
  });

  test("a listener may stop it", slow, () => {
    const clock = new ManualClock();
    const it = scheduler(clock);
    it.on("newAllocation", () => it.stop());
    it.submit([aNode("n1", "m=2000"), anApplication("app"), ...many]);
    expect(it.state.partitions[0]?.allocationCount).toBe(1000);
    expect(clock.waiting).toBe(0);
  });
});

describe("listeners and callbacks that throw or submit", () => {
  test("S-03 a listener that throws affects neither other listeners nor the state", () => {
    const it = scheduler();
    const received: string[] = [];
    const end = it.on("effect", ({ kind }) => {
      if (kind === "acceptedNode") throw new Error("the listener's own");
    });
    it.on("effect", ({ kind }) => received.push(kind));
    expect(() => it.submit(requests)).toThrow("the listener's own");
    end();
    expect(received.at(-1)).toBe("newAllocation");
    expect(it.state.partitions[0]?.allocationCount).toBe(1);
    it.submit([aNode("n2", "m=1"), anAsk("app", "k-2", "m=1")]);
    expect(it.state.partitions[0]?.allocationCount).toBe(2);
  });

  test("errors of several listeners are aggregated", () => {
    const it = scheduler();
    it.on("effect", ({ kind }) => {
      throw new Error(kind);
    });
    expect(() => it.submit(requests)).toThrow(AggregateError);
  });

  test("S-03 allocations made before the predicate threw are delivered", slow, () => {
    let asked = 0;
    const predicate = () => {
      asked += 1;
      if (asked > 1200) throw new Error("the host's own");
      return true as const;
    };
    const it = new Scheduler(start, { clock: new ManualClock(), callbacks: { predicate } });
    let told = 0;
    it.on("newAllocation", () => {
      told += 1;
    });
    const all = [aNode("n1", "m=2000"), anApplication("app"), ...many];
    expect(() => it.submit(all)).toThrow("the host's own");
    expect(told).toBe(it.state.partitions[0]?.allocationCount);
    expect(told).toBe(1000);
  });

  test("`complain` receives the errors of listeners", () => {
    const received: unknown[] = [];
    const complain = (fault: unknown) => received.push(fault);
    const it = new Scheduler(start, { clock: new ManualClock(), complain });
    it.on("acceptedNode", () => {
      throw new Error("the listener's own");
    });
    it.submit(requests);
    expect(received).toEqual([new Error("the listener's own")]);
  });

  test("a listener's requests are applied after the current response", () => {
    const it = scheduler();
    const received: string[] = [];
    it.on("effect", (effect) => {
      received.push(effect.kind);
      if (effect.kind === "acceptedApplication") {
        it.submit([{ kind: "removeApplication", applicationID: "app" }]);
      }
    });
    it.submit(requests);
    expect(received.slice(-3)).toEqual([
      "newAllocation",
      "releasedAllocations",
      "updatedApplication",
    ]);
  });
});
