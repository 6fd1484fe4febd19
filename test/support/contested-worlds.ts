import * as fc from "fast-check";
import type { Request } from "../../src/core/contract/input.js";
import type { QueueConfig, SchedulerConfig } from "../../src/core/model/config.js";
import { resourcesOf } from "../../src/core/model/resources/resources.js";
import { aConfig } from "../../src/testing/index.js";
import { freshKeys, living, pick, releaseOf } from "../reference/known.js";
import type { Run, World } from "../reference/run.js";
import { type Choose, ShimCommand, WaitCommand } from "../reference/shim-command.js";
import { shimCommands, worldsOf } from "./commands.js";

const promise = fc.constantFrom(
  ...["", " guaranteed memory=2", " guaranteed memory=4", " guaranteed memory=6 gpu=1"],
);
const manner = fc.constantFrom(
  ...["", "", "", "", " offset=2", " fence offset=1", " preemption=fence", " preemption=disabled"],
);
const patience = fc.constantFrom(" patience=1s", " patience=1s", " patience=5s");
const promised = fc.tuple(promise, manner, patience).map((words) => words.join(""));

/**
 * Small clusters in which queues are promised something, and take it from each other. What else
 * holds asks back is left out: it is everywhere in the other worlds.
 */
export function contestedWorldsOf(way: Pick<World, "profile" | "startGate">): fc.Arbitrary<World> {
  return fc
    .record({ world: worldsOf(way), a: promised, b: promised, c: promised })
    .map(({ world, a, b, c }) => ({
      ...world,
      queues: ["root", "root.p parent", `root.p.a${a}`, `root.p.b${b}`, `root.c${c}`],
    }));
}

const index = fc.nat({ max: 30 });
const size = fc
  .tuple(fc.constantFrom(1, 1, 2, 3), fc.constantFrom(0, 0, 0, 1))
  .map(([memory, gpu]) => resourcesOf(Object.entries({ memory, gpu })));

/** Asks in one of the queues, by an application that stays: they make others go, or may go. */
const contend: fc.Arbitrary<Choose> = fc
  .record({
    queueName: fc.constantFrom("root.p.a", "root.p.b", "root.c"),
    count: fc.integer({ min: 1, max: 6 }),
    resourceAsk: size,
    priority: fc.constantFrom(0, 0, 1, 5),
    allowPreemptSelf: fc.constantFrom(true, true, false),
    allowPreemptOther: fc.constantFrom(true, true, false),
  })
  .map(({ queueName, count, allowPreemptSelf, allowPreemptOther, ...more }) => (run) => {
    const applicationID = `stays in ${queueName}`;
    const app = run.plain.apps.get(applicationID);
    const ugi = { user: "w" };
    const add = { kind: "addApplication", applicationID, queueName, ugi } as const;
    const preemptionPolicy = { allowPreemptSelf, allowPreemptOther };
    const asks = freshKeys(app, "r", count).map(
      (allocationKey) =>
        ({ kind: "ask", applicationID, allocationKey, preemptionPolicy, ...more }) as const,
    );
    return app === undefined ? [add, ...asks] : asks;
  });

/** One that can run on one node only, which may be unknown. */
const askForNode: fc.Arbitrary<Choose> = fc
  .record({ index, resourceAsk: size, nodeID: fc.constantFrom("n1", "n2", "n3", "n9") })
  .map(({ index, resourceAsk, nodeID }) => (run) => {
    const app = pick(living(run), index);
    const tags = { "yunikorn.apache.org/requiredNode": nodeID };
    return freshKeys(app, "d", app === undefined ? 0 : 1).map((allocationKey) => {
      return { kind: "ask", applicationID: app?.id ?? "", allocationKey, resourceAsk, tags };
    });
  });

/** Whoever was told to go for others is gone, and asks again. */
const comeBack: fc.Arbitrary<Choose> = fc.constant((run) =>
  living(run).flatMap(({ id: applicationID, members }) =>
    [...members.values()]
      .filter(({ released }) => released === "PREEMPTED_BY_SCHEDULER")
      .flatMap(({ key: allocationKey, size: resourceAsk }): Request[] => [
        releaseOf(applicationID, allocationKey, "PREEMPTED_BY_SCHEDULER"),
        { kind: "ask", applicationID, allocationKey, resourceAsk },
      ]),
  ),
);

/** The same queues with other quotas, which the core enforces after a while. */
const changeQuotas: fc.Arbitrary<Choose> = fc
  .record({
    max: fc.integer({ min: 1, max: 9 }),
    path: fc.constantFrom("root.p", "root.p.a", "root.c"),
  })
  .map(({ max, path }) => (run) => [{ kind: "configure", config: withMax(run, path, max) }]);

function withMax({ world }: Run, path: string, max: number): SchedulerConfig {
  const lines = world.queues.map((line) => {
    const [own = ""] = line.split(" ");
    return own === path ? line.replace(own, `${own} max memory=${max}`) : line;
  });
  const { partitions } = aConfig(...lines);
  const preemption = { enabled: true, quotaEnabled: true };
  return {
    partitions: partitions.map((one) => ({ ...one, preemption, root: enforced(one.root) })),
  };
}

/** What a queue has above its max goes after a second, here and below. */
function enforced(queue: QueueConfig): QueueConfig {
  const properties = { ...queue.properties, "quota.preemption.delay": "1s" };
  const queues = queue.queues?.map(enforced);
  return { ...queue, properties, ...(queues === undefined ? {} : { queues }) };
}

/** Long enough to look for victims, and no longer. */
const waitABit = fc.constantFrom(1000, 2001, 6000, 16_000).map((ms) => new WaitCommand(() => ms));

const often = [
  ...[contend, contend, contend, contend, comeBack, askForNode].map((choose) =>
    choose.map((chosen) => new ShimCommand(chosen, 1000)),
  ),
  ...[waitABit, waitABit],
];

/** What shims do where work is made to go. */
export const contestedCommands = [
  ...shimCommands,
  ...[...often, ...often, ...often, ...often],
  changeQuotas.map((chosen) => new ShimCommand(chosen, 1000)),
];
