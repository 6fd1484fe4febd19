import { expect, onTestFinished, test, vi } from "vitest";
import { Loop } from "../../../src/kubernetes/control/loop.js";
import { Shim } from "../../../src/kubernetes/reconcile/shim.js";
import { defaultConfig } from "../../../src/protocol/config/index.js";

test.each([
  [100, 0],
  [3000, 300],
])("a step of %i ms is followed by a pause of %i ms", (stepMs, pauseMs) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const shim = new Shim(
    { schedulerName: "ganger", gatherMs: 0, startGate: "fit" },
    defaultConfig(),
  );
  const times: number[] = [];
  const act = () => {
    times.push(performance.now());
    vi.advanceTimersByTime(stepMs);
  };
  const loop = new Loop(shim, { act, fail: (fault) => expect.unreachable(`${fault}`) });
  loop.start();
  vi.runAllTimers();
  loop.push({ kind: "nodeGone", name: "n1" });
  vi.runAllTimers();
  expect(times).toEqual([0, stepMs + pauseMs]);
});
