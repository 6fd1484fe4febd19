import { expect, onTestFinished, test, vi } from "vitest";
import { watchReplies } from "../../src/cli/pool/foreground.js";

test.each([
  ["job", 1],
  ["doubts", 1],
  ["change", 0],
  ["ended", 0],
  ["log", 0],
])("an unanswered %s request gives %i warnings about the scheduler", (kind, count) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const onLate = vi.fn();
  const silent = { call: () => new Promise(() => undefined) };
  void watchReplies(silent, 3000, onLate).call({ kind });
  vi.runAllTimers();
  expect(onLate).toHaveBeenCalledTimes(count);
});
