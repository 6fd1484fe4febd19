import { expect, test } from "vitest";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath, scheduledCondition } from "../support/installed-cluster.js";
import { exits, rejects } from "../support/kubelet-statuses.js";
import { inGang, lastingJob, node } from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });

test.each([
  ["a plain Job", "UnexpectedAdmissionError", rejects(), {}],
  ["a gang", "SysctlForbidden", rejects("SysctlForbidden"), inGang("train", 1)],
  ["a plain Job", "StartError", exits(128, "StartError"), {}],
])("%s stays off a node after %s, until an uncordon", async (_, reason, status, gang) => {
  const name = reason.toLowerCase();
  await cluster.add(node("a1"), lastingJob(name, 1, gang, { spec: { schedulerName: "ganger" } }));
  await cluster.start();
  const untilPod = (phase: string): Promise<string> =>
    until(
      async () =>
        (await cluster.pods(name)).find((each) => each.status.phase === phase).metadata.name,
    );
  await cluster.bed.api.patch(`${podsPath}/${await untilPod("Running")}/status`, { status });
  await cluster.untilPending(await untilPod("Pending"), new RegExp(`"a1".*${reason}`));
  const event = new RegExp(`Warning +FailedStart .*${reason}.* until (\\S+Z)`);
  const [, endsAt] = await until(async () => [
    ...event.exec(await cluster.bed.kubectl("describe", "node", "a1")),
  ]);
  await cluster.bed.kubectl("cordon", "a1");
  await cluster.bed.kubectl("uncordon", "a1");
  const replacement = await cluster.bed.api.get(`${podsPath}/${await untilPod("Running")}`);
  // Otherwise the refusal has merely expired.
  expect(Date.parse(scheduledCondition(replacement).lastTransitionTime)).toBeLessThan(
    Date.parse(endsAt) - 1000,
  );
});
