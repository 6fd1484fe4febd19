import { join } from "node:path";
import { expect, test } from "vitest";
import { endPod } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster, manifests } from "../support/installed-cluster.js";
import { annotated, inGang, lastingJob, nodes, pod } from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true });
const estimate = "ganger/run-time-limit-seconds";
const deadline = (activeDeadlineSeconds) => ({ spec: { activeDeadlineSeconds } });
const jobOf = (...parts) => lastingJob(...parts, { spec: { schedulerName: "ganger" } });
const termsOf = ({ spec, metadata }) => [
  spec.activeDeadlineSeconds,
  metadata.annotations?.[estimate],
];
const admit = async (...parts) =>
  termsOf(
    await cluster.bed.api.post("/api/v1/namespaces/default/pods?dryRun=All", pod("p", ...parts)),
  );

test("the policy caps the pods of jobs, and stops no backfill", async () => {
  const { bed } = cluster;
  await bed.kubectl("apply", "-f", join(manifests, "max-run-time.yaml"));
  await bed.kubectl("label", "namespace", "default", "max-run-seconds=259200");
  await until(async () => expect(await admit()).toEqual([259_200, "unknown"]));
  expect(await admit(deadline(60))).toEqual([60, undefined]);
  expect(await admit(deadline(999_999))).toEqual([259_200, "unknown"]);
  expect(await admit(annotated({ [estimate]: "1h" }))).toEqual([259_200, "1h"]);
  expect(
    await admit({
      metadata: {
        ownerReferences: [{ apiVersion: "apps/v1", kind: "ReplicaSet", name: "web", uid: "web" }],
      },
    }),
  ).toEqual([undefined, undefined]);

  await cluster.add(...nodes("a1 a2"));

  await cluster.start();
  await cluster.add(jobOf("long", 1, annotated({ [estimate]: "48h" })));
  await cluster.untilBound("long", 1);
  await cluster.add(jobOf("wide", 2, inGang("wide", 2)));
  await until(async () => expect(await cluster.pods("wide")).toHaveLength(2));
  await cluster.untilPending((await cluster.pods("wide"))[0].metadata.name, /reserv/);
  // A job that states the maximum is held back. One that only the policy has capped is not.
  await cluster.add(pod("stated", deadline(259_200)));
  await cluster.untilPending("stated", /reserv/);
  await cluster.add(jobOf("capped", 1));
  await cluster.untilBound("capped", 1);
  expect((await cluster.pods("capped")).map(termsOf)).toEqual([[259_200, "unknown"]]);
  for (const name of ["capped", "long"])
    await endPod(bed, (await cluster.pods(name))[0].metadata.name, "Succeeded");
  await cluster.untilBound("wide", 2);
});
