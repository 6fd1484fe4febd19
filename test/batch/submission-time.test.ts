import { expect, test } from "vitest";
import { Cluster, day, hour, minute, nodesOf } from "./support/cluster.js";

test("B-33 submittedAt moves a job forward, never back, and shortens no start deadline", () => {
  const cluster = new Cluster(nodesOf(1, 8));
  const submit = (id: string, app = {}) => {
    cluster.tasks(id, "a", 1, 8, { runs: hour, app });
    cluster.wait(minute);
  };
  cluster.wait(day);
  submit("running");
  submit("future", { submittedAt: 2 * day });
  submit("plain");
  submit("requeued", { submittedAt: hour, startDeadlineMilliSeconds: 2 * hour });
  cluster.wait(day);
  const starts = [...cluster.jobs.values()].map(({ startedAt }) => (startedAt - day) / hour);
  expect(starts).toEqual([0, 2, 3, 1]);
});
