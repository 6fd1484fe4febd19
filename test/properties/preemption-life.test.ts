import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import type { Release } from "../../src/core/contract/response.js";
import type { SchedulerConfig } from "../../src/core/model/config.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { hash } from "../../src/query/hash.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";
import { allProfiles, World } from "../core/flow/queue/world.js";
import { costly } from "../support/tiers.js";

const leaves = ["root.p.a", "root.p.b", "root.c"] as const;
const sizes = ["v=1", "v=2", "v=3", "v=1 m=1"] as const;

type Command =
  | { readonly do: "ask" | "place" | "hold"; readonly app: number; readonly size: string }
  | { readonly do: "confirm" | "repeat" | "stop" | "withdraw" | "grow"; readonly pick: number }
  | { readonly do: "node"; readonly node: number; readonly action: NodeAction }
  | { readonly do: "reload"; readonly guaranteed: readonly string[] };

type NodeAction = "CREATE" | "DECOMISSION" | "DRAIN_NODE" | "DRAIN_TO_SCHEDULABLE";

const guaranteed = fc.constantFrom("", " guaranteed v=2", " guaranteed v=4", " guaranteed v=6");
const pick = fc.nat(99);
const member = { app: fc.nat(3), size: fc.constantFrom(...sizes) };

const someCommand: fc.Arbitrary<Command> = fc.oneof(
  { weight: 8, arbitrary: fc.record({ do: fc.constant("ask" as const), ...member }) },
  { weight: 2, arbitrary: fc.record({ do: fc.constantFrom("place", "hold"), ...member }) },
  { weight: 8, arbitrary: fc.record({ do: fc.constant("confirm" as const), pick }) },
  {
    weight: 4,
    arbitrary: fc.record({ do: fc.constantFrom("repeat", "stop", "withdraw", "grow"), pick }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      do: fc.constant("node" as const),
      node: fc.nat(3),
      action: fc.constantFrom<NodeAction>(
        "CREATE",
        "DECOMISSION",
        "DRAIN_NODE",
        "DRAIN_TO_SCHEDULABLE",
      ),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      do: fc.constant("reload" as const),
      guaranteed: fc.array(guaranteed, { minLength: 4, maxLength: 4 }),
    }),
  },
);

const someLife = fc.record({
  profile: fc.constantFrom(...allProfiles),
  evictions: fc.constantFrom({}, {}, { perCall: 1, perQueueAndMinute: 3, minimumRunMs: 4000 }),
  start: fc.array(guaranteed, { minLength: 4, maxLength: 4 }),
  commands: fc.array(fc.tuple(fc.constantFrom(0, 10, 1000, 6000, 16_000), someCommand), {
    minLength: 15,
    maxLength: 40,
  }),
});

function configWith([p = "", a = "", b = "", c = ""]: readonly string[]): SchedulerConfig {
  return aConfig(
    `root.p max v=9${p}`,
    `root.p.a patience=1s${a}`,
    `root.p.b patience=5s${b}`,
    `root.c patience=3s${c}`,
  );
}

/** The same as many calls of one step each. Source: G-95. */
function stepByStep(
  before: SchedulerState,
  requests: readonly Request[],
  now: number,
): SchedulerState {
  let next = advance({ ...before }, { requests, maxSteps: 1 }, now);
  while (next.response.more) next = advance(next.state, { maxSteps: 1 }, now);
  return next.state;
}

/** A shim that does anything at any time; the world looks at each state and step. */
class Life {
  readonly told: Release[] = [];
  evicted = 0;
  private count = 0;

  constructor(private readonly world: World) {
    const apps = leaves.map((queueName, i) => anApplication(`${i}`, { queueName }));
    const gang = aGang("3", "v=4", { queueName: "root.p.a" });
    const held = Array.from({ length: 9 }, (_, i) =>
      anAllocation(`${i < 7 ? 2 : 1}`, `h${i}`, "v=1", `n${i % 2}`),
    );
    this.say(0, aNode("n0", "v=5 m=3"), aNode("n1", "v=4 m=3"), ...apps, gang, ...held);
  }

  run(command: Command, wait: number): void {
    this.say(this.world.state.now + wait, ...this.requestsOf(command));
  }

  private say(now: number, ...requests: readonly Request[]): void {
    const before = this.world.state;
    const { response, state } = this.world.at(now, ...requests);
    if (state.profile.evictions.perCall === 0) {
      expect(hash(stepByStep(before, requests, now))).toBe(hash(state));
    }
    const releases = response?.releasedAllocations ?? [];
    this.told.push(...releases.filter((one) => one.terminationType !== "STOPPED_BY_RM"));
    this.evicted += releases.filter(({ preemption }) => preemption !== undefined).length;
  }

  private requestsOf(command: Command): readonly Request[] {
    switch (command.do) {
      case "ask":
      case "place":
      case "hold":
        return [this.newMember(command.do, `${command.app}`, command.size)];
      case "node": {
        const nodeID = `n${command.node}`;
        const { action } = command;
        return [action === "CREATE" ? aNode(nodeID, "v=4 m=2") : { kind: "node", nodeID, action }];
      }
      case "reload":
        return [{ kind: "configure", config: configWith(command.guaranteed) }];
      default:
        return this.change(command.do, command.pick);
    }
  }

  private newMember(how: "ask" | "place" | "hold", app: string, size: string): Request {
    this.count += 1;
    const key = `k${this.count}`;
    const may = { allowPreemptSelf: this.count % 3 > 0, allowPreemptOther: this.count % 4 > 0 };
    const more = {
      preemptionPolicy: may,
      priority: this.count % 2,
      originator: this.count % 7 === 0,
    };
    if (how === "place") return anAllocation(app, key, size, "n0", more);
    if (how === "hold") return { ...aPlaceholder("3", key, size, "tg"), ...more };
    return anAsk(app, key, size, app === "3" ? { ...more, taskGroupName: "tg" } : more);
  }

  private change(how: "confirm" | "repeat" | "stop" | "withdraw" | "grow", n: number): Request[] {
    if (how === "confirm" || how === "repeat") {
      const release = this.told[n % Math.max(1, this.told.length)];
      if (release === undefined) return [];
      if (how === "confirm") this.told.splice(this.told.indexOf(release), 1);
      return [aRelease(release.applicationID, release.allocationKey, release.terminationType)];
    }
    const members = [...this.world.partition.applications.rows()].flatMap((app) =>
      [...app.asks.rows(), ...app.allocations.rows()].map(({ key }) => [app.id, key] as const),
    );
    const [app, key] = members[n % Math.max(1, members.length)] ?? [];
    if (app === undefined || key === undefined) return [];
    if (how === "grow") return [anAsk(app, key, sizes[n % sizes.length] ?? "v=1")];
    return [how === "stop" ? aRelease(app, key) : anAskRelease(app, key)];
  }
}

test("C-225 C-255 invariants hold whatever happens to victims", costly, async () => {
  let evicted = 0;
  await fc.assert(
    fc.property(someLife, ({ profile, evictions, start, commands }) => {
      const life = new Life(new World(configWith(start), profile, {}, { evictions }));
      for (const [wait, command] of commands) life.run(command, wait);
      evicted += life.evicted;
    }),
    { numRuns: 40 },
  );
  expect(evicted).toBeGreaterThan(20);
});
