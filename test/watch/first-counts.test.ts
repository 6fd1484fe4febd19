// Prometheus sees no increase in the first sample of a series.
import { expect, test } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { renderMetrics, SchedulerMetrics } from "../../src/watch/index.js";

function start() {
  const clock = new ManualClock(0);
  const org = { name: "org", resources: { guaranteed: { gpu: 8 } }, queues: [{ name: "prod" }] };
  const root = { name: "root", submitacl: "*", queues: [{ name: "lab" }, org] };
  const scheduler = createScheduler({ clock, queues: { partitions: [{ queues: [root] }] } });
  const metrics = new SchedulerMetrics(scheduler);
  const submit = (id: string, queue: string) =>
    scheduler.submit(jobRequests({ id, queue, members: 8, each: { gpu: 1 } }));
  const valuesOf = (series: string) =>
    metrics
      .render()
      .split("\n")
      .filter((line) => line.startsWith(series))
      .map((line) => Number(line.split(" ")[1]));
  scheduler.submit([machineRequest({ name: "n", capacity: { gpu: 8 } })]);
  submit("borrower", "root.lab");
  return { clock, scheduler, submit, valuesOf };
}

test.each([
  ['ganger_preemptions_total{queue="root.lab",rule="guarantee"}', 8],
  ['ganger_guarantee_wait_seconds_total{queue="root.org.prod"}', 30],
])("%s is 0 before an owner reclaims its guarantee", (series, count) => {
  const { clock, submit, valuesOf } = start();
  expect(valuesOf(series)).toEqual([0]);
  clock.moveTo(5000);
  submit("owner", "root.org.prod");
  clock.moveTo(35_000);
  expect(valuesOf(series)).toEqual([count]);
});

test("both outcomes of a leaf have a series before and after its first job ends", () => {
  const { clock, scheduler, valuesOf } = start();
  const series = 'yunikorn_queue_app_total{queue="root.lab"';
  expect(valuesOf(series)).toEqual([0, 0]);
  scheduler.submit([
    { kind: "releaseAllocation", applicationID: "borrower", terminationType: "STOPPED_BY_RM" },
  ]);
  clock.moveTo(60_000);
  expect(valuesOf(series)).toEqual([1, 0]);
});

test.each([
  'yunikorn_queue_app_total{queue="root.org",',
  'ganger_preemptions_total{queue="root.org.prod"',
  'ganger_guarantee_wait_seconds_total{queue="root.lab"',
])("%s has no series, because it cannot count now", (series) => {
  expect(start().valuesOf(series)).toEqual([]);
});

test("a program can rename and filter the metrics that it renders", () => {
  const metrics = new SchedulerMetrics(start().scheduler);
  const ended = metrics.list().find(({ name }) => name === "yunikorn_queue_app_total");
  const ofLab = () => ended.read().filter(({ labels }) => labels.queue === "root.lab");
  const seriesOf = (metric) => renderMetrics([metric]).match(/^\w+(?={)/gm);
  expect(seriesOf(ended)).toHaveLength(4);
  expect(seriesOf({ ...ended, name: "jobs" })).toEqual(Array(4).fill("jobs"));
  expect(seriesOf({ ...ended, read: ofLab })).toHaveLength(2);
});
