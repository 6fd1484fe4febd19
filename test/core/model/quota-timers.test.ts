import { describe, expect, test } from "vitest";
import { aNode, anAllocation, anAsk, aRelease } from "../../../src/testing/index.js";
import { reload, treeOf } from "../../support/reload.js";
import { configOf, removal, submit, World } from "../flow/queue/world.js";

/** A file in which `root.a` may have no more than this for longer than the delay. */
function file(max: string, delay: string, enabled = true): string {
  const settings = `resources: {max: {${max}}}, properties: {quota.preemption.delay: ${delay}}`;
  return treeOf(`{name: a, ${settings}}`, `preemption: {quotapreemptionenabled: ${enabled}}`);
}

/** `root.a` holds m=8 g=4, and may have this. */
function worldUnder(text: string): World {
  const members = ["k-1", "k-2", "k-3", "k-4"].map((key) => anAsk("x", key, "m=2 g=1"));
  return new World(configOf(text), "modern").at(
    0,
    aNode("n1", "m=50 g=50"),
    submit("x", "root.a"),
    ...members,
  );
}

/** When a queue is to be brought back. */
function dueAt({ partition }: World, path = "root.a"): number | undefined {
  return partition.timers.get(`quota ${path}`)?.dueAt;
}

type Reload = readonly [at: number, ...Parameters<typeof file>];

describe("Q-115, C-202 a reload and the time until a queue is brought back", () => {
  test.each<[string, readonly Reload[], number | undefined]>([
    ["Q-115 a lower max starts it", [[1500, "m: 4", "5s"]], 7000],
    ["Q-117 it ends at a full second", [[2000, "m: 4", "5s"]], 7000],
    ["Q-115 a max that still holds does not", [[1500, "m: 8", "5s"]], undefined],
    ["C-204 what max does not name does not count", [[1500, "v: 1", "5s"]], undefined],
    ["Q-114 without a delay nothing does", [[1500, "m: 4", "0s"]], undefined],
    ["Q-114 nor while the partition says no", [[1500, "m: 4", "5s", false]], undefined],
    [
      "Q-114 when it says yes it starts",
      [
        [1500, "m: 4", "5s", false],
        [3000, "m: 4", "5s"],
      ],
      8000,
    ],
    [
      "Q-115 no delay any more ends it",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 4", "0s"],
      ],
      undefined,
    ],
    [
      "Q-115 no max any more ends it",
      [
        [1500, "m: 4", "5s"],
        [3000, "", "5s"],
      ],
      undefined,
    ],
    [
      "Q-115 a max that holds ends it",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 9", "5s"],
      ],
      undefined,
    ],
    [
      "Q-115 a longer delay moves it",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 4", "9s"],
      ],
      11_000,
    ],
    [
      "Q-115 a shorter one may end it now",
      [
        [1500, "m: 4", "5s"],
        [5000, "m: 4", "1s"],
      ],
      6000,
    ],
    [
      "Q-115 a first delay starts it",
      [
        [1500, "m: 4", "0s"],
        [3000, "m: 4", "5s"],
      ],
      8000,
    ],
    [
      "Q-115 but not with a higher max",
      [
        [1500, "m: 4", "0s"],
        [3000, "m: 5", "5s"],
      ],
      undefined,
    ],
    [
      "Q-115 a lower max once more keeps it",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 2", "5s"],
      ],
      7000,
    ],
    [
      "Q-115 a higher one that is still too low, too",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 5", "5s"],
      ],
      7000,
    ],
    [
      "Q-115 both at once move it",
      [
        [1500, "m: 4", "5s"],
        [3000, "m: 2", "6s"],
      ],
      8000,
    ],
    ["Q-116 one type down, one up", [[1500, "m: 20, g: 2", "5s"]], 7000],
    ["Q-116 a type that was not bounded", [[1500, "m: 10, g: 2", "5s"]], 7000],
  ])("%s", (_, reloads, due) => {
    const world = worldUnder(file("m: 10", "5s"));
    for (const [at, ...settings] of reloads) world.at(at, reload(file(...settings)));
    expect(dueAt(world)).toBe(due);
    expect(world.response?.wakeAt).toBe(due ?? null);
  });

  test("Q-116 a first max starts it", () => {
    const world = worldUnder(file("", "5s")).at(1500, reload(file("m: 4", "5s")));
    expect(dueAt(world)).toBe(7000);
  });

  test("C-216 falling below the max resets the delay", () => {
    const world = worldUnder(file("m: 10", "5s")).at(1000, reload(file("m: 6", "5s")));
    expect(dueAt(world)).toBe(6000);
    world.at(2000, aRelease("x", "k-1")).at(3000, reload(file("m: 4", "5s")));
    expect(dueAt(world)).toBe(8000);
  });

  test("quota preemption also applies to a draining queue", () => {
    const switches = "preemption: {quotapreemptionenabled: true}";
    const world = worldUnder(file("m: 10", "5s")).at(9000, reload(file("m: 4", "5s")));
    world.at(9100, reload(treeOf("{name: b}", switches)));
    expect(dueAt(world)).toBe(14_000);
    expect(world.at(9200, removal("x")).at(10_000).paths).toEqual(["root.b"]);
    expect(dueAt(world)).toBeUndefined();
  });
});

describe("Q-119, C-203 unchecked allocations", () => {
  const world = () => worldUnder(file("m: 8", "5s"));
  const more = anAllocation("x", "k-5", "m=1", "n1");

  test("Q-119 an allocation that is reported starts it", () => {
    expect(dueAt(world())).toBeUndefined();
    expect(dueAt(world().at(1500, more))).toBe(7000);
  });

  test("Q-119 so does one that grows, and not one that shrinks", () => {
    const shrunk = world().at(1500, anAsk("x", "k-1", "m=1 g=1"));
    expect(dueAt(shrunk)).toBeUndefined();
    expect(dueAt(world().at(1500, anAsk("x", "k-1", "m=3 g=1")))).toBe(7000);
  });

  test("Q-119 the next one does not start it again, unless it was over in between", () => {
    const above = world()
      .at(1500, more)
      .at(3000, anAllocation("x", "k-6", "m=1", "n1"));
    expect(dueAt(above)).toBe(7000);
    above.at(4000, aRelease("x", "k-1")).at(5000, anAllocation("x", "k-7", "m=1", "n1"));
    expect(dueAt(above)).toBe(10_000);
  });

  test("C-200 nothing starts where the partition does not want it", () => {
    const off = worldUnder(file("m: 8", "5s", false));
    expect(dueAt(off.at(1500, more))).toBeUndefined();
  });

  test("Q-119 every queue on the way has its own time", () => {
    const queue = (name: string, delay: string, rest: string) =>
      `{name: ${name}, resources: {max: {m: 8}},
        properties: {quota.preemption.delay: ${delay}}${rest}}`;
    const tree = queue("p", "9s", `, queues: [${queue("a", "5s", "")}, {name: b}]`);
    const switches = "preemption: {quotapreemptionenabled: true}";
    const deep = new World(configOf(treeOf(tree, switches)), "modern")
      .at(0, aNode("n1", "m=50"), submit("x", "root.p.a"), submit("y", "root.p.b"))
      .at(1000, anAllocation("x", "k-1", "m=9", "n1"));
    expect([dueAt(deep, "root.p"), dueAt(deep, "root.p.a")]).toEqual([10_000, 6000]);
  });

  test("C-200 the delay of a queue holds for those below, unless they have their own", () => {
    const tree = `{name: p, properties: {quota.preemption.delay: 9s},
      queues: [{name: a}, {name: b, properties: {quota.preemption.delay: 2s}}]}`;
    const { partition } = new World(configOf(treeOf(tree)));
    const delays = ["root", "root.p", "root.p.a", "root.p.b"].map(
      (path) => partition.queues.get(path)?.settings.quotaPreemptionDelay,
    );
    expect(delays).toEqual([0, 9000, 9000, 2000]);
  });
});
