import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { crd, pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import { annotated, merge, nodes, pods, volcanoGroup } from "../support/objects.js";

const cluster = new InstalledCluster();

// These are Volcano's PodGroups, because the minCount of a v1alpha2 PodGroup is immutable.
test("two gangs grow one after the other, across a change of leader", async () => {
  const groups = ["x", "y"].map((name) =>
    merge(volcanoGroup({ minMember: 2 }), { metadata: { name } }),
  );
  const [x, y] = ["x", "y"].map((name) =>
    pods(name, 4, annotated({ "scheduling.k8s.io/group-name": name })),
  );
  await cluster.add(crd("scheduling.volcano.sh/v1beta1", "PodGroup"));
  for (const group of groups) await until(() => cluster.add(group));
  await cluster.add(...nodes("a1 a2 a3 b1 b2 b3"), ...x.slice(0, 2), ...y.slice(0, 2));
  await cluster.start();
  await cluster.untilBound("", 4);

  for (const group of groups)
    await cluster.bed.api.patch(pathOf(group), { spec: { minMember: 4 } });
  // PodGroups have their own watch, and a pod that overtakes the edit is surplus.
  await sleep(2000);
  await cluster.add(x[2], y[2]);
  await cluster.untilPending("y-2", /minimum was raised/);
  await cluster.add(x[3]);
  await cluster.untilBound("x", 4);

  await cluster.start();
  await cluster.add(y[3]);
  await cluster.untilPending("y-3", /minimum was raised/);
  expect((await cluster.pods()).filter(({ metadata }) => !metadata.deletionTimestamp)).toHaveLength(
    8,
  );
  expect(await cluster.nodesOf("y")).toHaveLength(2);
  await expect(
    cluster.bed.kubectl("annotate", "--overwrite", "pod", "y-0", "ganger/minimum=1"),
  ).rejects.toThrow("cannot be changed");

  await remove(cluster.bed, ...x);
  await cluster.untilBound("y", 4);
});
