// @module-tag operators
import { expect, onTestFailed, onTestFinished, test } from "vitest";
import { podsPath } from "../support/installed-cluster.js";
import { OperatorCluster, operatorQueues, smallNodes } from "../support/operator-cluster.js";
import { OperatorRun } from "../support/operator-run.js";
import { PodWatch } from "../support/pod-watch.js";
import { picker } from "../support/random.js";

const cluster = new OperatorCluster();
const seeds = (process.env["SEED"] ?? "1,2").split(",");
/** Of each of the two queues, in pods. Together they exceed the cluster. */
const quota = 8;
const nodes = smallNodes("a1 a2 a3 a4 a5 a6 b1 b2 b3 b4 b5 b6");

test.each(seeds)(
  "seed %s: on a full cluster, gangs are repaired, quotas hold and every workload gets to run",
  async (seed) => {
    const pick = picker(seed);
    const history: string[] = [];
    const log = (line: string) => history.push(`${new Date().toISOString().slice(11)} ${line}`);
    const run = new OperatorRun(cluster, pick, log);
    const watch = new PodWatch({ "root.lab": quota, "root.other": quota }, log);
    onTestFailed(() => console.error(history.slice(-150).join("\n")));
    onTestFinished(
      await cluster.bed.api.watch(`${podsPath}?watch=true`, (type, pod) =>
        watch.onEvent(type, pod),
      ),
    );
    await cluster.useKubeRay(Number(seed) % 2 === 0 ? "yunikorn" : "volcano");
    await cluster.setQueues(operatorQueues(quota));
    await cluster.add(...nodes);
    await cluster.start();
    await run.submit();
    const steps: readonly (() => Promise<void>)[] = [
      () => run.loseMember(false),
      () => run.loseMember(false),
      () => run.loseMember(true),
      () => run.scaleRayCluster(),
      () => run.scaleLeaderWorkerSet(),
      () => run.rollOut(),
      () => run.suspendAndResume(),
      () => run.preempt(),
    ];
    const losses = (["drain", "stop"] as const).map((how) => () => run.loseNode(how, quota));
    for (const step of run.shuffled([...steps, ...steps, ...steps, ...losses])) {
      await run.untilStable();
      await step();
      if (pick(true, false, false, false)) await run.restartScheduler();
      expect([...watch.violations]).toEqual([]);
    }
    await run.drain();
    expect([...watch.violations]).toEqual([]);
    expect(watch.peak).toBe(nodes.length);
  },
  900_000,
);
