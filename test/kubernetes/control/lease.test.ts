import { describe, expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { Lease, type LeaseBackup } from "../../../src/kubernetes/control/lease.js";
import { whileLeading } from "../../../src/kubernetes/control/while-leading.js";
import { type Asked, fakeApi } from "./fake-api.js";

interface Stored {
  readonly metadata: { readonly resourceVersion?: string };
  readonly spec: { readonly holderIdentity: string | null };
}

/** A server with one lease, its candidates, and their clock. */
class World {
  now = 0;
  lease: Stored | undefined;
  /** Simulates lost requests or lost responses. */
  fault: "down" | "deaf" | undefined;
  readonly faults: (number | null)[] = [];
  private version = 0;
  readonly api = fakeApi((asked) => this.answer(asked));

  enter(identity: string, backup?: LeaseBackup): Lease {
    const onFault = ({ status }: ApiError) => this.faults.push(status);
    const clock = { now: () => this.now, date: () => new Date(this.now) };
    return new Lease(
      this.api,
      { namespace: "ganger", name: "ganger", identity, onFault, backup },
      clock,
    );
  }

  /** Overwrites the holder, as an administrator could. */
  seize(holderIdentity: string): void {
    this.version += 1;
    this.lease = { metadata: { resourceVersion: `${this.version}` }, spec: { holderIdentity } };
  }

  private answer({ method, body }: Asked): unknown {
    if (this.fault === "down") throw new ApiError(null, "no answer");
    if (method === "GET") {
      if (this.lease === undefined) throw new ApiError(404, "not found");
      return this.lease;
    }
    const next: Stored = JSON.parse(JSON.stringify(body));
    if (next.metadata.resourceVersion !== this.lease?.metadata.resourceVersion) {
      throw new ApiError(409, "the object has been modified");
    }
    this.version += 1;
    this.lease = { ...next, metadata: { ...next.metadata, resourceVersion: `${this.version}` } };
    if (this.fault === "deaf") throw new ApiError(null, "no answer");
    return this.lease;
  }
}

type Step = (world: World, a: Lease, b: Lease) => unknown;
const attendA: Step = (_, a) => a.acquireOrRenew();
const attendB: Step = (_, __, b) => b.acquireOrRenew();
const at =
  (now: number): Step =>
  (world) => {
    world.now = now;
  };
const fail =
  (fault: World["fault"]): Step =>
  (world) => {
    world.fault = fault;
  };

describe("a backup", () => {
  async function lead() {
    const world = new World();
    const times: number[] = [];
    const leader = world.enter("a", {
      noteRenewal: () => {},
      takeRenewalAgeMs: () => (times.length > 0 ? world.now - times.shift() : undefined),
    });
    await leader.acquireOrRenew();
    const renewAt = async (now: number) => {
      world.now = now;
      if (await world.enter("a").renewIfOwn()) times.push(now);
    };
    return { world, leader, renewAt };
  }

  test.each([
    [[6000, 12_000], 21_999, true],
    [[6000, 12_000], 22_000, false],
    [[10_000], 11_000, false],
  ])("that renews at %j leaves the lease held at %i: %s", async (times, now, isHeld) => {
    const { world, leader, renewAt } = await lead();
    for (const time of times) await renewAt(time);
    world.now = now;
    expect(leader.isHeld).toBe(isHeld);
  });

  test("neither hinders nor undoes a release", async () => {
    const { world, leader, renewAt } = await lead();
    await renewAt(3000);
    await leader.release();
    await renewAt(6000);
    expect([leader.isHeld, world.lease?.spec.holderIdentity]).toEqual([false, null]);
  });

  test("does not make the leader release the lease of another candidate", async () => {
    const { world, leader, renewAt } = await lead();
    await renewAt(3000);
    world.seize("b");
    await leader.release();
    expect(world.lease?.spec.holderIdentity).toBe("b");
  });

  test("does not take the lease back from another candidate", async () => {
    const { world, renewAt } = await lead();
    const outdated = world.lease;
    world.seize("b");
    await expect(world.enter("a").renewIfOwn(outdated)).rejects.toThrow("modified");
    await renewAt(60_000);
    expect(world.lease?.spec.holderIdentity).toBe("b");
  });
});

describe("leader election", () => {
  test.each<[string, readonly Step[], "a" | "b" | "nobody"]>([
    ["nobody, at first", [], "nobody"],
    ["the first candidate", [attendA, attendB], "a"],
    ["a leader that renews", [attendA, attendB, at(9_000), attendA, at(18_000), attendB], "a"],
    ["nobody once it was not renewed in time", [attendA, attendB, at(10_000), attendB], "nobody"],
    ["another one when it expires", [attendA, attendB, at(15_000), attendB, attendA], "b"],
    ["not a candidate that has only just seen it", [attendA, at(60_000), attendB], "nobody"],
    [
      "another one at once after a release",
      [attendA, attendB, (_, a) => a.release(), attendB],
      "b",
    ],
    [
      "the previous leader, after a short fault",
      [attendA, at(5_000), fail("down"), attendA, at(9_000), fail(undefined), attendA, at(18_000)],
      "a",
    ],
    [
      "nobody where the server has written it and could not say so",
      [fail("deaf"), attendA, fail(undefined), attendB],
      "nobody",
    ],
    [
      "a candidate that finds its own identity",
      [fail("deaf"), attendA, fail(undefined), attendB, attendA],
      "a",
    ],
    [
      "nobody where people have put another name there",
      [attendA, (world) => world.seize("somebody"), attendA, attendA],
      "nobody",
    ],
    [
      "the quicker of two",
      [
        attendA,
        attendB,
        at(20_000),
        (_, a, b) => Promise.all([b.acquireOrRenew(), a.acquireOrRenew()]),
      ],
      "a",
    ],
  ])("%s", async (_, steps, holder) => {
    const world = new World();
    const [a, b] = [world.enter("a"), world.enter("b")];
    for (const step of steps) {
      await step(world, a, b);
      expect(a.isHeld && b.isHeld).toBe(false);
    }
    expect(a.isHeld ? "a" : b.isHeld ? "b" : "nobody").toBe(holder);
  });

  test("records the holder, the acquire time and the number of transitions", async () => {
    const world = new World();
    const [a, b] = [world.enter("a"), world.enter("b")];
    await a.acquireOrRenew();
    world.now = 2_000;
    await a.acquireOrRenew();
    const since = { acquireTime: "1970-01-01T00:00:00.000000Z", leaseTransitions: 0 };
    const renewed = { renewTime: "1970-01-01T00:00:02.000000Z", leaseDurationSeconds: 15 };
    expect(world.lease?.spec).toEqual({ holderIdentity: "a", ...since, ...renewed });
    await a.release();
    await b.acquireOrRenew();
    expect(world.lease?.spec).toMatchObject({ holderIdentity: "b", leaseTransitions: 2 });
  });

  test("reports errors, but not a lost race", async () => {
    const world = new World();
    const [a, b] = [world.enter("a"), world.enter("b")];
    await Promise.all([a.acquireOrRenew(), b.acquireOrRenew()]);
    world.fault = "down";
    await a.acquireOrRenew();
    expect(world.faults).toEqual([null]);
  });
});

describe("work under a lease", () => {
  /** A pause advances the clock. */
  const pauseIn = (world: World) => async (ms: number) => {
    world.now += ms;
    await new Promise(setImmediate);
  };

  function untilFired(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
  }

  test("waits for the lease, keeps it while it works, gives it back", async () => {
    const world = new World();
    await world.enter("a").acquireOrRenew();
    const b = world.enter("b");
    const seen: unknown[] = [];
    const work = async () => {
      seen.push(world.now, b.isHeld);
      while (world.now < 60_000) await new Promise(setImmediate);
      seen.push(b.isHeld);
    };
    await whileLeading(b, new AbortController().signal, work, pauseIn(world));
    expect(seen).toEqual([16_000, true, true]);
    expect(world.lease?.spec.holderIdentity).toBeNull();
  });

  test("is aborted when the lease is lost", async () => {
    const world = new World();
    const a = world.enter("a");
    const work = async (signal: AbortSignal) => {
      world.fault = "down";
      await untilFired(signal);
    };
    await whileLeading(a, new AbortController().signal, work, pauseIn(world));
    expect(world.now).toBe(10_000);
  });

  test("stops on shutdown, as does a standby", async () => {
    const world = new World();
    const stop = new AbortController();
    const work = (signal: AbortSignal) => untilFired(signal);
    const working = whileLeading(world.enter("a"), stop.signal, work, pauseIn(world));
    const waiting = whileLeading(world.enter("b"), stop.signal, work, pauseIn(world));
    await new Promise(setImmediate);
    stop.abort();
    await Promise.all([working, waiting]);
    expect(world.lease?.spec.holderIdentity).toBeNull();
  });

  test("fails as the work does, without the lease", async () => {
    const world = new World();
    const work = () => Promise.reject(new RangeError("the work's own"));
    const working = whileLeading(world.enter("a"), new AbortController().signal, work);
    await expect(working).rejects.toThrow("the work's own");
    expect(world.lease?.spec.holderIdentity).toBeNull();
  });
});
