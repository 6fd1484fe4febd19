import { expect, test, vi } from "vitest";
import { createScheduler } from "../../src/host/index.js";
import type { ProfileName, Release, Request } from "../../src/index.js";
import { checkHost, FakeShim, type OpenHost, type Pods } from "../../src/testing/index.js";
import { costly, fewerInCI, slow } from "../support/tiers.js";

const queues = { partitions: [{ queues: [{ name: "a", submitacl: "*" }] }] };
const preempted = "PREEMPTED_BY_SCHEDULER";

interface Fault {
  readonly ignores?: (release: Release) => boolean;
  readonly confirmsEarly?: (release: Release) => boolean;
  readonly confirmsAs?: Release["terminationType"];
  readonly knowsPodsByKey?: boolean;
  readonly omitsKey?: boolean;
  /** Answers the end of a preempted pod, or of an application's last pod, with a removal. */
  readonly removes?: "on preemption" | "when empty";
}

/** A correct shim, but for one fault. */
function shimWith(fault: Fault, profile: ProfileName = "batch"): OpenHost {
  return ({ clock, store, pods }) => {
    const scheduler = createScheduler({ queues, profile, clock, store, warn: () => undefined });
    const ignored = new Set<number>();
    scheduler.on("releasedAllocations", ({ releases }) => {
      for (const one of releases) {
        if (fault.ignores?.(one)) ignored.add(one.arrival);
        if (fault.confirmsEarly?.(one)) scheduler.submit([{ kind: "releaseAllocation", ...one }]);
      }
    });
    const submit = scheduler.submit.bind(scheduler);
    const alter = (request: Request): Request => {
      if (request.kind !== "releaseAllocation") return request;
      const { applicationID, terminationType } = request;
      const app = scheduler.state.partitions[0]?.applications.get(applicationID);
      const isLast =
        app?.asks.size === 0 &&
        app.allocations.size === 1 &&
        app.allocations.has(request.allocationKey ?? "");
      if (fault.removes === "when empty" ? isLast : fault.removes && terminationType === preempted)
        return { kind: "removeApplication", applicationID };
      if (fault.omitsKey) return { ...request, allocationKey: "" };
      if (request.terminationType !== preempted) return request;
      return { ...request, terminationType: fault.confirmsAs ?? preempted };
    };
    scheduler.submit = (requests) => submit(requests.map(alter));
    const start: Pods["start"] = (pod) => {
      const isKnown = [...pods.started.values()].some(
        (old) => old.applicationID === pod.applicationID && old.allocationKey === pod.allocationKey,
      );
      if (!(isKnown && fault.knowsPodsByKey)) pods.start(pod);
    };
    const stop: Pods["stop"] = (pod) => ignored.has(pod.arrival) || pods.stop(pod);
    new FakeShim(scheduler, { ...pods, start, stop });
    return scheduler;
  };
}

const is = (type: string) => (release: Release) =>
  release.terminationType === type || release.preemption?.rule === type;

test.each<[string, Fault, RegExp, ProfileName?]>(
  fewerInCI([
    ["ignores preemption", { ignores: is(preempted) }, /"victim".*PREEMPTED.*still running/],
    ["ignores it in classic", { ignores: is(preempted) }, /"victim".*still running/, "classic"],
    ["ignores it in modern", { ignores: is(preempted) }, /"victim".*still running/, "modern"],
    ["keeps the survivors of a node loss", { ignores: is("degraded-gang") }, /"survivor".*running/],
    ["ignores timeouts", { ignores: is("TIMEOUT") }, /TIMEOUT.*still running/],
    ["keeps placeholders", { ignores: is("PLACEHOLDER_REPLACED") }, /REPLACED.*still running/],
    ["keeps removed pods", { ignores: is("STOPPED_BY_RM") }, /running without an allocation/],
    ["confirms a preemption early", { confirmsEarly: is(preempted) }, /while it was still running/],
    ["confirms it as an exit", { confirmsAs: "STOPPED_BY_RM" }, /but requested as PREEMPTED/],
    ["releases a whole job for one exit", { omitsKey: true }, /while it was still running/],
    ["removes a job for one preempted pod", { removes: "on preemption" }, /the shim removed its/],
    ["takes a reused key for a duplicate", { knowsPodsByKey: true }, /never started/],
  ]),
)("checkHost reports a shim that %s", slow, async (...[, fault, finding, profile]) => {
  expect(await checkHost(shimWith(fault, profile))).toContainEqual(expect.stringMatching(finding));
});

test(
  "the same shim passes without a fault, and the basic checks omit preemption",
  slow,
  async () => {
    expect(await checkHost(shimWith({}), { lives: 3 })).toEqual([]);
    const basic = { lives: 3, checks: "basic" } as const;
    expect(await checkHost(shimWith({ ignores: is(preempted) }), basic)).toEqual([]);
  },
);

test("a shim may remove an application with its last pod", costly, async () => {
  expect(await checkHost(shimWith({ removes: "when empty" }))).toEqual([]);
});

test("options that would check less than intended are named", async () => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => undefined);
  await checkHost(shimWith({}), { lives: Number.NaN });
  const printed = warn.mock.calls.flat();
  warn.mockRestore();
  expect(printed).toEqual([expect.stringContaining("lives: NaN, nothing is checked")]);
  await expect(checkHost(shimWith({}), { checks: "none" as never })).rejects.toThrow('"none"');
});
