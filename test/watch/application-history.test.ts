import { expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import type { ProfileName } from "../../src/core/model/profile/profile.js";
import { Scheduler } from "../../src/host/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  ManualClock,
} from "../../src/testing/index.js";
import {
  ApplicationHistory,
  listApplications,
  listEndedApplications,
} from "../../src/watch/index.js";

const second = 1_000_000_000;
const policy = { allowPreemptSelf: true, allowPreemptOther: true };

/** A scheduler that is called at instants of its clock, in seconds. */
class Watched {
  private readonly clock = new ManualClock();
  private readonly scheduler: Scheduler;
  readonly history: ApplicationHistory;

  constructor(profile: ProfileName, config = aConfig(), most?: number) {
    this.scheduler = new Scheduler({ config, profile }, { clock: this.clock });
    this.history = new ApplicationHistory(this.scheduler, most);
  }

  at(seconds: number, ...requests: readonly Request[]): this {
    this.clock.moveTo(seconds * 1000);
    this.scheduler.submit(requests);
    return this;
  }

  get active() {
    return listApplications(this.scheduler.state, {}, { history: this.history });
  }

  get ended() {
    return listEndedApplications(this.scheduler.state, "default", this.history);
  }
}

const attributes = { "si/instance-type": "large" };
const start = [aNode("n1", "m=4", { attributes }), aNode("n2", "m=2")];

test.each([
  ["classic", ["Accepted", "Starting", "Waiting", "Completed"], [1, 5, 30, 60], {}],
  [
    "modern",
    ["Accepted", "Running", "Completing", "Completed"],
    [1, 5, 30, 60],
    { startTime: 5000 },
  ],
] as const)(
  "the states of an application and when they began: %s",
  (profile, names, times, more) => {
    const world = new Watched(profile).at(1, anApplication("x"), anAsk("x", "k", "m=1"));
    world.at(5, ...start).at(30, aRelease("x", "k"));
    const log = names.map((applicationState, i) => ({
      time: (times[i] ?? 0) * second,
      applicationState,
    }));
    expect(world.active).toMatchObject([
      { applicationID: "x", stateLog: log.slice(0, 3), ...more },
    ]);
    expect(world.at(100).ended).toMatchObject([{ applicationID: "x", stateLog: log, ...more }]);
  },
);

test("C-240 resource-seconds count as real or placeholder usage", () => {
  const world = new Watched("modern")
    .at(1, ...start, aGang("g", "m=4"))
    .at(1, aPlaceholder("g", "p-1", "m=3", "tg"), aPlaceholder("g", "p-2", "m=1", "tg"))
    .at(4, anAsk("g", "r", "m=3", { taskGroupName: "tg" }))
    .at(6, aRelease("g", "p-1", "PLACEHOLDER_REPLACED"));
  expect(world.active[0]?.resourceHistory).toEqual({ placeholderResource: { large: { m: 15 } } });
  world.at(16.9, aRelease("g", "r"));
  expect(world.active[0]?.resourceHistory).toEqual({
    placeholderResource: { large: { m: 15 } },
    resourceUsage: { large: { m: 30 } },
  });
});

test("C-240 preempted time is counted separately, by instance type", () => {
  const config = aConfig("root.a", "root.b guaranteed m=2");
  const held = { preemptionPolicy: policy };
  const world = new Watched("modern", config)
    .at(0, aNode("n2", "m=2"), anApplication("x"), anAsk("x", "k", "m=2", held))
    .at(10, anApplication("y", { queueName: "root.b" }), anAsk("y", "k", "m=2", held))
    .at(100)
    .at(110, aRelease("x", "k", "PREEMPTED_BY_SCHEDULER"));
  expect(world.active[0]).toMatchObject({
    applicationID: "x",
    resourceHistory: { preemptedResource: { UNKNOWN: { m: 220 } } },
  });
});

test("C-240 an allocation created and released in one call adds no time", () => {
  const again = [anAllocation("x", "k", "m=1", "n1"), aRelease("x", "k")];
  const world = new Watched("modern").at(0, ...start, anApplication("x"), anAsk("x", "k", "m=1"));
  world.at(10, aRelease("x", "k"), ...again, ...again, anAsk("x", "l", "m=1"));
  expect(world.active[0]?.resourceHistory).toEqual({ resourceUsage: { large: { m: 10 } } });
});

test("of those that have ended it remembers the latest", () => {
  const world = new Watched("modern", aConfig(), 2).at(0, ...start);
  for (const [i, id] of ["a", "b", "c"].entries()) {
    world.at(100 * i, anApplication(id), anAsk(id, "k", "m=1"));
    world.at(100 * i + 10, aRelease(id, "k"));
  }
  const logs = world.at(1000).ended.map(({ stateLog }) => stateLog?.length);
  expect(logs).toEqual([undefined, 4, 4]);
});
