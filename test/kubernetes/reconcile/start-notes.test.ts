import { expect, test } from "vitest";
import { clusterHost } from "../../../src/kubernetes/filters/cluster-host.js";
import { readHistory } from "../../../src/kubernetes/objects/read-history.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { withPositions } from "../../../src/kubernetes/reconcile/reports/queue-positions.js";
import { StartNotes } from "../../../src/kubernetes/reconcile/reports/start-notes.js";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { Forecast } from "../../../src/query/forecast.js";
import { slow } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { nodes, pod } from "../support/objects.js";
import { inPhase } from "../support/operator-pods.js";

const [minute, hour] = [60_000, 3_600_000];
const noon = Date.UTC(2030, 0, 1, 12);

test(
  "a new leader shows likely starts beside the first positions, from the saved history",
  slow,
  () => {
    const cluster = new ObjectCluster(nodes("a1"));
    for (const name of ["p1", "p2", "p3"])
      cluster.add(pod(name)).wait(hour).patch(`Pod/${name}`, inPhase("Succeeded"));
    const saved = JSON.stringify({ format: 1, ...historyOf(cluster.shim.state) });
    cluster.restart(readHistory(JSON.parse(saved))).add(pod("running"));
    for (let i = 1; i <= 21; i++) cluster.wait(1000).add(pod(`w${i}`));
    const { shim } = cluster;
    const forecast = new Forecast(shim.state, clusterHost(shim.book));
    forecast.run();
    const notes = new StartNotes((applicationID) => forecast.starts.of({ applicationID }));
    const { now } = shim.state;
    const pods = withPositions(shim, pendingReasons(shim, now), notes.forUpdate(now));
    const sentenceOf = (name: string) => pods.find((each) => each.name === name)?.sentence;
    expect(sentenceOf("w1")).toMatch(/position 1 in queue \S+, likely to start at t=4h /);
    expect(sentenceOf("w20")).toMatch(/position 20 in queue \S+, likely to start at t=23h /);
    expect(sentenceOf("w21")).toMatch(/position 21 to 50 in queue \S+$/);
  },
);

test("a text changes only when the start has moved by much of the remaining wait", () => {
  let start: object = {};
  const notes = new StartNotes(() => start);
  const textAt = (now: number, minutes: number) => {
    const likelyAt = noon + minutes * minute;
    start = { likelyAt, range: [likelyAt - hour, likelyAt + hour] };
    return notes.forUpdate(now)("job");
  };
  const first = textAt(noon, 120);
  expect(first).toBe(
    ", likely to start at 2030-01-01 14:00 UTC (2030-01-01 13:00 to 2030-01-01 15:00)",
  );
  expect([textAt(noon + minute, 140), textAt(noon + hour, 105)]).toEqual([first, first]);
  expect(textAt(noon + 2 * hour, 140)).toContain("at 2030-01-01 14:20 UTC");
  start = { likelyAt: null, reason: "not-reached" };
  expect(notes.forUpdate(noon + 2 * hour)("job")).toContain("14:20 UTC");
  expect(notes.forUpdate(noon + 3 * hour)("job")).toBe(
    ", which the start forecast has not reached yet",
  );
  expect(textAt(noon + 3 * hour, 200)).toContain("at 2030-01-01 15:20 UTC");
});
