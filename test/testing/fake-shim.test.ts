import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Scheduler } from "../../src/host/scheduler.js";
import { podManners, stories } from "../../src/testing/arbitraries/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  FakePods,
  FakeShim,
  ManualClock,
  missingConfirmations,
  type PodManners,
} from "../../src/testing/index.js";
import { checkProperty, sampled } from "../support/tiers.js";

function open(manners: PodManners = {}, config = aConfig("root.a")) {
  const clock = new ManualClock();
  const scheduler = new Scheduler({ config }, { clock });
  const pods = new FakePods(clock, manners);
  return { clock, scheduler, pods, shim: new FakeShim(scheduler, pods) };
}

test("a gang comes together within one call where pods end at once", () => {
  const { scheduler, pods } = open();
  scheduler.submit([
    aNode("n1", "slots=2"),
    aGang("g", "slots=2"),
    ...["ph-1", "ph-2"].map((key) => aPlaceholder("g", key, "slots=1", "t")),
  ]);
  expect(pods.running.map((pod) => pod.allocationKey)).toEqual(["ph-1", "ph-2"]);
  scheduler.submit(["r-1", "r-2"].map((key) => anAsk("g", key, "slots=1", { taskGroupName: "t" })));
  expect(pods.running.map((pod) => pod.allocationKey)).toEqual(["r-1", "r-2"]);
});

test("pod terminations may be delayed, reordered and duplicated", () => {
  const { clock, scheduler, pods } = open({ delay: { min: 1, max: 9000 }, toldTwice: 100 });
  const keys = Array.from({ length: 6 }, (_, i) => `k-${i}`);
  scheduler.submit([
    aNode("n1", "slots=6"),
    anApplication("app"),
    ...keys.map((key) => anAsk("app", key, "slots=1")),
  ]);
  const ended: string[] = [];
  pods.onGone((pod) => ended.push(pod.allocationKey));
  for (const pod of pods.running) pods.end(pod);
  expect(ended).toEqual([]);
  clock.moveTo(9000);
  expect([...ended].sort()).toEqual([...keys, ...keys].sort());
  expect([...new Set(ended)]).not.toEqual(keys);
  expect(scheduler.state.partitions[0]?.allocationCount).toBe(0);
});

test("a node is lost with all that runs there", () => {
  const { scheduler, pods, shim } = open();
  scheduler.submit([aNode("n1", "slots=1"), anApplication("app"), anAsk("app", "k", "slots=1")]);
  pods.loseNode("n1");
  expect(shim.disagreements()).toEqual(['"k" of "app" has exited, but was not released']);
  scheduler.submit([{ kind: "node", nodeID: "n1", action: "DECOMISSION" }]);
  expect(shim.disagreements()).toEqual([]);
});

test("whatever comes and however pods behave, both sides agree in the end", sampled, async () => {
  await checkProperty(
    fc.property(stories, podManners, ({ config, calls }, manners) => {
      const { clock, scheduler, shim } = open(manners, config);
      for (const { at, requests } of calls) {
        clock.moveTo(at);
        scheduler.submit(requests);
      }
      clock.moveTo(clock.now() + 3_600_000);
      expect(shim.disagreements()).toEqual([]);
      expect(missingConfirmations(scheduler.state)).toEqual([]);
    }),
    { numRuns: 200, seed: 2021 },
  );
});
