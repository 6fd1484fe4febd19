import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { matchesReason } from "../../src/cli/query/match-reason.js";
import { type Obstacle, renderObstacle } from "../../src/index.js";
import { renderObstacleAt } from "../../src/query/render-obstacle.js";

/** Every form of pending reason, with the text that an early release printed for it. */
const earlier: readonly [string, Obstacle][] = JSON.parse(
  readFileSync(new URL("earlier-reasons.json", import.meta.url), "utf8"),
);

test.each(earlier)("because: %s still matches", (text, obstacle) => {
  const current = renderObstacle(obstacle);
  expect(matchesReason(current, text)).toBe(true);
  expect(matchesReason(current, current)).toBe(true);
});

test.each(["user eve", "no room for its whole gang", "it needs 9"])("%s does not match", (text) => {
  const at = { kind: "user", path: "root.lab", name: "ann" } as const;
  const usage = { resource: "gpu", used: 6, max: 8, wanted: 4 };
  expect(matchesReason(renderObstacle({ kind: "account-full", at, ...usage }), text)).toBe(false);
});

test.each([
  [undefined, "it holds a reservation to start at t=1h at the latest"],
  [0, "it holds a reservation to start in 1h at the latest"],
  [3_600_000, "it holds a reservation to start shortly at the latest"],
])("at %s, a reservation still matches %s", (now, text) => {
  const reservation = { startAt: 3_600_000, isFirm: true, waitsFor: [] };
  const current = renderObstacleAt({ kind: "no-capacity", reservation }, now);
  expect(current).not.toContain("at the latest");
  expect(matchesReason(current, text)).toBe(true);
});
