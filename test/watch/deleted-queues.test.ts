import { expect, test } from "vitest";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { SchedulerMetrics } from "../../src/watch/index.js";

test("the metrics drop queues that are long gone, and keep those that stay or return", () => {
  const clock = new ManualClock(0);
  const root = { name: "root", submitacl: "*", queues: [{ name: "staff" }] };
  const partition = { placementrules: [{ name: "user", create: true }], queues: [root] };
  const scheduler = createScheduler({ clock, queues: { partitions: [partition] } });
  const metrics = new SchedulerMetrics(scheduler);
  scheduler.submit([machineRequest({ name: "n", capacity: { gpu: 8 } })]);
  for (let day = 0; day < 10; day++) {
    for (const user of ["daily", day === 0 ? "staff" : `guest${day}`]) {
      const applicationID = `${user}-${day}`;
      scheduler.submit(jobRequests({ id: applicationID, user, each: { gpu: 1 } }));
      scheduler.submit([
        { kind: "releaseAllocation", applicationID, terminationType: "STOPPED_BY_RM" },
      ]);
    }
    clock.moveTo(clock.now() + 24 * 3_600_000);
  }
  expect(metrics.render().match(/(?<=^yunikorn_queue_app_total).*completed.*/gm)).toEqual([
    '{queue="root.daily",state="completed"} 10',
    '{queue="root.staff",state="completed"} 1',
    '{queue="root.guest8",state="completed"} 1',
    '{queue="root.guest9",state="completed"} 1',
  ]);
});
