import { describe, expect, test } from "vitest";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import type { StartOptions } from "../../src/core/create-state.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { Scheduler } from "../../src/host/scheduler.js";
import {
  aConfig,
  checkHost,
  FakeShim,
  type HostWorld,
  MemoryStore,
  type OpenHost,
  type Pod,
} from "../../src/testing/index.js";
import { fewerInCI, slow } from "../support/tiers.js";

const config = aConfig("root.a");

/** A host that does all that it has to. */
function open({ clock, store, pods }: HostWorld, start: StartOptions = { config }): Scheduler {
  const scheduler = new Scheduler(start, { clock, store, snapshotEvery: 20 });
  new FakeShim(scheduler, pods);
  return scheduler;
}

/** The same shim, with some pod operations replaced. */
function withPods(change: (world: HostWorld) => Partial<HostWorld["pods"]>): OpenHost {
  return (world) => open({ ...world, pods: { ...world.pods, ...change(world) } });
}

/** The same shim, with its requests altered. */
function saying(change: (request: Request) => Request): OpenHost {
  return ({ clock, store, pods }) => {
    const scheduler = new Scheduler({ config }, { clock, store });
    const say = scheduler.submit.bind(scheduler);
    scheduler.submit = (requests) => say(requests.map(change));
    new FakeShim(scheduler, pods);
    return scheduler;
  };
}

describe("a host that does all", () => {
  test.each(fewerInCI(["batch", "classic", "modern"] as const))(
    "has no findings (%s)",
    slow,
    async (profile) => {
      expect(await checkHost((world) => open(world, { config, profile }))).toEqual([]);
    },
  );

  test("may take its time, and keep things in a store of its own", slow, async () => {
    const stores = new Map<number, MemoryStore>();
    const openStore = (life: number) => {
      const store = stores.get(life) ?? new MemoryStore();
      stores.set(life, store);
      return store;
    };
    const late: OpenHost = async (world) => {
      await Promise.resolve();
      return open(world);
    };
    expect(await checkHost(late, { lives: 2, openStore })).toEqual([]);
    expect([...stores.keys()]).toEqual([1, 2]);
  });
});

describe("a faulty shim gets a finding when it fails", () => {
  const nothing = () => undefined;
  const wasStopped = ({ pods }: HostWorld, { arrival }: Pod) =>
    pods.started.get(arrival)?.wasStopped === true;

  test.each<[duty: string, finding: RegExp, broken: OpenHost]>(
    fewerInCI([
      [
        "to start pods",
        /was placed on n\d+ and never started$/,
        withPods(() => ({ start: nothing })),
      ],
      [
        "to end pods",
        /was released \(TIMEOUT\), but is still running$/,
        withPods(() => ({ stop: nothing })),
      ],
      [
        "to end the pods of who has left",
        /^"\w+" of "job-\d+" is running without an allocation$/,
        withPods(() => ({ stop: nothing })),
      ],
      [
        "to confirm releases",
        /has stopped, but its release \(\w+\) was never confirmed$/,
        withPods((world) => ({
          onGone: (hear) => world.pods.onGone((pod) => wasStopped(world, pod) || hear(pod)),
        })),
      ],
      [
        "to wait until a pod is gone",
        /was released while it was still running$/,
        withPods(({ pods }) => {
          let hear: (pod: Pod) => void = nothing;
          return {
            onGone: (listener) => {
              hear = listener;
            },
            stop: ({ arrival }) => {
              const pod = pods.started.get(arrival);
              pods.stop({ arrival });
              if (pod !== undefined) hear(pod);
            },
          };
        }),
      ],
      [
        "to confirm with the word of the release",
        /was confirmed as STOPPED_BY_RM, but requested as \w+$/,
        saying((request) =>
          request.kind === "releaseAllocation"
            ? { ...request, terminationType: "STOPPED_BY_RM" }
            : request,
        ),
      ],
      [
        "to report what ends by itself",
        /has exited, but was not released$/,
        withPods((world) => ({
          onGone: (hear) => world.pods.onGone((pod) => wasStopped(world, pod) && hear(pod)),
        })),
      ],
      [
        "to look, after a restart, at what has ended meanwhile",
        /has exited, but was not released$/,
        withPods(({ pods }) => ({
          started: new Map([...pods.started].map(([id, pod]) => [id, { ...pod, hasEnded: false }])),
        })),
      ],
      [
        "to look at what runs already",
        /was started twice$/,
        withPods(() => ({ started: new Map() })),
      ],
      [
        "to keep its state",
        /^the scheduler lost its nodes in a restart$/,
        (world) => open({ ...world, store: new MemoryStore() }),
      ],
      [
        "to wake up",
        /^a timer was due, but `tick` was not called$/,
        (world) => open({ ...world, clock: { ...world.clock, after: () => nothing } }),
      ],
      [
        "that news may come twice",
        /^it threw: there is no pod \d+$/,
        withPods(({ pods }) => ({
          onGone: (listener) => {
            const known = new Set<number>();
            pods.onGone((pod) => {
              if (known.has(pod.arrival)) throw new Error(`there is no pod ${pod.arrival}`);
              known.add(pod.arrival);
              listener(pod);
            });
          },
        })),
      ],
      [
        "that it can be started more than once",
        /^it did not start: the port is taken$/,
        (() => {
          let isOpen = false;
          return (world: HostWorld) => {
            if (isOpen) throw new Error("the port is taken");
            isOpen = true;
            return open(world);
          };
        })(),
      ],
    ]),
  )("%s", slow, async (_, finding, broken) => {
    expect(await checkHost(broken)).toContainEqual(expect.stringMatching(finding));
  });

  test.each<[forgotten: string, reason: RegExp, start: StartOptions, callbacks: HostCallbacks]>([
    ["a queue for its users", /root\.a/, { config: aConfig("root.typo") }, {}],
    ["room for them", /the scheduler placed nothing$/, { config }, { predicate: () => "not here" }],
  ])("to have %s", slow, async (_, reason, start, callbacks) => {
    const findings = await checkHost(({ clock, store, pods }) => {
      const scheduler = new Scheduler(start, { clock, store, callbacks });
      new FakeShim(scheduler, pods);
      return scheduler;
    });
    expect(findings).toEqual([expect.stringMatching(/^no pod was ever started: /)]);
    expect(findings).toEqual([expect.stringMatching(reason)]);
  });

  test("to leave the state as it is", async () => {
    const damaged = ({ state }: Scheduler): SchedulerState => ({
      ...state,
      partitions: state.partitions.map((one) => ({ ...one, allocationCount: 7 })),
    });
    const findings = await checkHost(({ clock, store }) => {
      const sound = new Scheduler({ config }, { clock });
      return new Scheduler(damaged(sound), { clock, store });
    });
    expect(findings).toContainEqual(expect.stringMatching(/^I-\d+ /));
  });
});
