import { expect, onTestFinished, test, vi } from "vitest";
import { Lease, monotonicNow } from "../../../src/pool/agent/lease.js";
import { leaseTimesOf } from "../../../src/pool/machines/lease-times.js";

test.each([
  ["by default", undefined, undefined, [330, 360, 390]],
  ["for members that stop slowly", undefined, 240_000, [330, 570, 600]],
  ["with a given timeout", 600_000, 30_000, [300, 450, 600]],
])("the times of abort, kill and removal %s", (_, timeoutMs, stopMs, seconds) => {
  vi.useFakeTimers({ toFake: ["hrtime"] });
  onTestFinished(() => void vi.useRealTimers());
  const times = leaseTimesOf(timeoutMs, stopMs);
  const { remainingMs, killAt } = new Lease(times);
  expect([remainingMs, killAt - monotonicNow(), times.timeoutMs].map((ms) => ms / 1000)).toEqual(
    seconds,
  );
});
