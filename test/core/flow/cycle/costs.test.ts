import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Input, Request } from "../../../../src/core/contract/input.js";
import { createState, type StartOptions } from "../../../../src/core/create-state.js";
import type { SchedulerConfig } from "../../../../src/core/model/config.js";
import type { SchedulerState } from "../../../../src/core/model/state.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import { countRows, countWork } from "../../../support/count-work.js";
import { fewerInCI, slow } from "../../../support/tiers.js";
import { configOf, profiles } from "../queue/world.js";

/** Those who wait, so many of them. */
type Crowd = (count: number) => readonly Request[];

const [few, many] = [10, 10_000];

/** Three nodes with 40,000 free on each, less what is to be released on the first. */
const cluster = [
  anApplication("other"),
  ...[1, 2, 3].flatMap((n) => [
    aNode(`n${n}`, "m=80000"),
    anAllocation("other", `stays-${n}`, "m=40000", `n${n}`),
  ]),
  anAllocation("other", "held", "m=10000", "n1"),
];

const asks: readonly (readonly [string, Crowd])[] = [
  ["asks of one size", (count) => asksOf("crowd", count, () => 50_000)],
  ["asks of many sizes", (count) => asksOf("crowd", count, (i) => 50_000 + i)],
  ["applications", (count) => times(count, (i) => asksOf(`crowd-${i}`, 1, () => 50_000)).flat()],
];

const gangs: readonly (readonly [string, Crowd])[] = [
  ["gangs of one size", (count) => times(count, (i) => gang(`gang-${i}`, 50_000)).flat()],
  ["gangs of many sizes", (count) => times(count, (i) => gang(`gang-${i}`, 50_000 + i)).flat()],
];

const gateFit: StartOptions = { config: aConfig(), choices: { startGate: "fit" } };
const worlds: readonly (readonly [string, StartOptions, typeof asks])[] = [
  ["before the nodes", { config: aConfig() }, asks],
  ["at the max of a queue", { config: aConfig("root.a max m=160000") }, asks],
  ["at the limit of a user", { config: aConfig("root.a limit users=u m=160000") }, asks],
  ["before the gate quota", { config: aConfig("root.a max m=160000") }, gangs],
  ["before the gate fit", gateFit, gangs],
];

describe.each(worlds)("L-03 asks that wait %s add no cost", (_, options, crowds) => {
  test.each(fewerInCI(crowds))("%s", slow, (_, crowd) => {
    expect(costsBeside(crowd(many), options)).toEqual(costsBeside(crowd(few), options));
  });
});

// Under `batch` each waiting job also causes some work once, so the second event of a kind counts.
describe.each(worlds)("L-03 under batch, asks that wait %s add no cost", (_, options, crowds) => {
  test.each(crowds)("%s", slow, (_, crowd) => {
    const [one, other] = [100, 1000].map((count) => secondCostsBeside(crowd(count), options));
    expect(other).toEqual(one);
  });
});

test.each<[string, SchedulerConfig]>([
  ["a queue", oneMayRun()],
  ["a user", aConfig("root.a limit users=u apps=1", "root.b")],
])("L-03 nor do applications that wait for a slot of %s", slow, (_, config) => {
  const crowd: Crowd = (count) => times(count, (i) => asksOf(`crowd-${i}`, 1, () => 10_000)).flat();
  const elsewhere = { queueName: "root.b", ugi: { user: "v" } };
  const costs = costsBeside(crowd(many), { config }, elsewhere);
  expect(costs).toEqual(costsBeside(crowd(few), { config }, elsewhere));
});

test.each<[string, Crowd]>([
  ["asks", (count) => asksOf("crowd", count, () => 80_000)],
  ["applications", (count) => times(count, (i) => asksOf(`crowd-${i}`, 1, () => 80_000)).flat()],
])("L-03 a release that helps one of many equal %s tries no more than two", slow, (_, crowd) => {
  const [one, other] = [few, many].map((count) => {
    const player = new Player({ config: aConfig() }, cluster, crowd(count));
    return player.cost(1, { requests: [aRelease("other", "stays-2")] });
  });
  expect(one).toEqual(other);
  expect(one).toMatchObject({ placed: 1, vain: 1 });
});

test("L-03 a release retries only the holder of that node's reservation", slow, () => {
  const [one, other] = [few, 1000].map((count) => {
    const full = times(count, (i) => [
      aNode(`n${i}`, "m=10"),
      anAllocation("other", `stays-${i}`, "m=10", `n${i}`),
    ]);
    const waiting = asksOf("crowd", count, () => 10);
    const player = new Player(
      { config: aConfig() },
      [anApplication("other"), ...full.flat()],
      waiting,
    );
    player.cost(3000, {});
    return player.cost(3001, { requests: [aRelease("other", "stays-5")] });
  });
  expect(one).toMatchObject({ placed: 1 });
  expect(one).toEqual(other);
});

test("L-03, L-16 a gang starts past many that never can as past few", slow, () => {
  const [one, other] = [few, many].map((count) => {
    const never = times(count, (i) => gang(`gang-${i}`, 90_000 + i)).flat();
    const player = new Player(gateFit, cluster, never);
    return player.cost(1, { requests: gang("small", 10_000) });
  });
  expect(one).toEqual(other);
  expect(one).toMatchObject({ placed: 1 });
});

test.each(profiles)(
  "L-03 a replacement costs the same whatever the task groups (%s)",
  slow,
  (profile) => {
    const [one, other] = [10, 1000].map((groups) => {
      const placeholders = times(groups, (i) => aPlaceholder("g", `ph-${i}`, "m=1", `tg-${i}`));
      const player = new Player(
        { config: aConfig(), profile, caps: { taskGroups: 1000 } },
        [aNode("n1", "m=1000"), aGang("g", `m=${groups}`), ...placeholders],
        [],
      );
      const members = times(groups, (i) =>
        anAsk("g", `r-${i}`, "m=1", { taskGroupName: `tg-${i}` }),
      );
      // Whoever comes is filed before the first of these steps.
      player.cost(1, { requests: members, maxSteps: 1 });
      const confirmed = aRelease("g", "ph-0", "PLACEHOLDER_REPLACED");
      return [
        player.cost(2, { maxSteps: 1 }),
        player.cost(3, { maxSteps: 1 }),
        player.cost(4, { requests: [confirmed], maxSteps: 0 }),
      ];
    });
    expect(one).toEqual(other);
  },
);

/** What each event costs while others wait whom it does not help. */
function costsBeside(
  crowd: readonly Request[],
  options: StartOptions,
  where: Parameters<typeof anApplication>[1] = {},
) {
  const player = new Player(options, cluster, crowd);
  const start = [anApplication("small", where), anAsk("small", "k", "m=10000")];
  const costs = {
    release: player.cost(1, { requests: [aRelease("other", "held")] }),
    newNode: player.cost(2, { requests: [aNode("n4", "m=30000")] }),
    start: player.cost(3, { requests: start }),
    end: player.cost(4, { requests: [aRelease("small", "k")] }),
  };
  // Once, each of those who wait becomes old enough to keep a node.
  player.cost(5000, {});
  return { ...costs, record: player.cost(40_000, {}) };
}

/** The same under `batch`, for the second event of each kind. */
function secondCostsBeside(crowd: readonly Request[], options: StartOptions) {
  const held = anAllocation("other", "held-2", "m=10000", "n2");
  const player = new Player({ ...options, profile: "batch" }, [...cluster, held], crowd);
  const [, second] = ["held", "held-2"].map((key, i) => {
    const [at, id] = [i * 40_000, `small-${i}`];
    const start = [anApplication(id), anAsk(id, "k", "m=10000")];
    return {
      release: player.cost(at + 1, { requests: [aRelease("other", key)] }),
      newNode: player.cost(at + 2, { requests: [aNode(`n${4 + i}`, "m=30000")] }),
      start: player.cost(at + 3, { requests: start }),
      end: player.cost(at + 4, { requests: [aRelease(id, "k")] }),
      record: player.cost(at + 40_000, {}),
    };
  });
  return second;
}

/** Plays on and says of each call what it has cost. */
class Player {
  private state: SchedulerState;

  constructor(options: StartOptions, ...before: readonly (readonly Request[])[]) {
    const play = (state: SchedulerState, requests: readonly Request[]) =>
      advance(state, { requests }, 0).state;
    this.state = before.reduce(play, createState({ profile: "classic", ...options }));
  }

  cost(now: number, input: Input) {
    const { state } = this;
    let placed = 0;
    const work = countWork(() => {
      const next = advance(state, input, now);
      this.state = next.state;
      placed = next.response.newAllocations.length;
    });
    return { ...work, rows: countRows(state, this.state), placed };
  }
}

function oneMayRun(): SchedulerConfig {
  return configOf(`{partitions: [{name: default, queues: [{name: root, submitacl: "*",
    queues: [{name: a, maxapplications: 1}, {name: b}]}]}]}`);
}

function asksOf(id: string, count: number, size: (i: number) => number): Request[] {
  return [anApplication(id), ...times(count, (i) => anAsk(id, `k-${i}`, `m=${size(i)}`))];
}

function gang(id: string, size: number): Request[] {
  return [aGang(id, `m=${size}`), aPlaceholder(id, "ph", `m=${size}`, "tg")];
}

function times<Item>(count: number, make: (i: number) => Item): Item[] {
  return Array.from({ length: count }, (_, i) => make(i));
}
