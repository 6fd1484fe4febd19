// `lab` and `prod` are each guaranteed 4 GPUs. The pods of `lab` hold all 32 cores of the only node,
// and a pod of `prod` needs 1 GPU and 4 cores.

import { describe, expect, test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  gpu,
  inNamespace,
  inQueue,
  labelled,
  merge,
  node,
  object,
  pod,
  selecting,
} from "../support/objects.js";
import { inPhase, ownedBy } from "../support/operator-pods.js";

const minute = 60_000;
const queues = `
partitions:
  - queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: lab, resources: { guaranteed: { ${gpu}: 4 } } }
          - { name: prod, resources: { guaranteed: { ${gpu}: 4 } } }
`;

function sized(queue: string, cores: number, gpus: number): Json {
  const requests = { cpu: `${cores}`, ...(gpus > 0 && { [gpu]: `${gpus}` }) };
  const containers = [{ name: "main", resources: { requests, limits: requests } }];
  return merge(inQueue(queue), { spec: { containers } });
}

const urgent = pod("urgent", sized("prod", 4, 1));

function afterReclaim(head: Json, worker: Json, gpus: number): ObjectCluster {
  const cluster = new ObjectCluster(
    [node("a1"), pod("head", sized("lab", 16, 0), head)],
    {},
    queues,
  );
  cluster.wait(minute).add(pod("worker", sized("lab", 16, gpus), worker));
  return cluster
    .wait(60 * minute)
    .add(urgent)
    .wait(10 * minute);
}

const role = (kind: string, owner: string, labels: Json) =>
  merge(ownedBy(kind, owner), labelled(labels));
const mpi = { "training.kubeflow.org/job-name": "train" };
const jobSet = { "jobset.sigs.k8s.io/jobset-name": "train" };
const lws = { "leaderworkerset.sigs.k8s.io/name": "serve" };
const ray = role("RayCluster", "ray", { "ray.io/cluster": "ray" });
const spark = labelled({ "spark-app-selector": "etl" });
const driver = role("Job", "driver", jobSet);
const workers = role("Job", "workers", jobSet);

describe.each([
  ["the launcher of an MPIJob", role("Job", "launcher", mpi), role("MPIJob", "train", mpi)],
  ["the driver of a JobSet", driver, workers],
  ["the leader of a LeaderWorkerSet", role("StatefulSet", "a", lws), role("StatefulSet", "b", lws)],
  ["a Ray head", ray, ray],
  ["a Spark driver", spark, spark],
])("without a PodGroup, %s", (_, head, worker) => {
  test("is protected by the GPU guarantee of its workers", () => {
    const cluster = afterReclaim(head, worker, 4);
    expect(cluster.evicted).toEqual([]);
    expect(cluster.restart().wait(10 * minute).evicted).toEqual([]);
  });

  test("borrows if its workers have no GPUs either", () => {
    expect(afterReclaim(head, worker, 0).evicted).not.toEqual([]);
  });
});

test.each([
  ["another JobSet", labelled({ "jobset.sigs.k8s.io/jobset-name": "other" })],
  ["a JobSet of the same name in another namespace", inNamespace("other")],
])("the GPUs of %s protect no driver", (_, other) => {
  expect(afterReclaim(driver, merge(workers, other), 4).evicted).toEqual(["head"]);
});

test("a driver borrows once its workers have ended", () => {
  const cluster = afterReclaim(
    merge(driver, sized("lab", 30, 0)),
    merge(workers, sized("lab", 2, 4)),
    4,
  );
  expect(cluster.evicted).toEqual([]);
  expect(cluster.patch("Pod/worker", inPhase("Succeeded")).wait(10 * minute).evicted).toEqual([
    "head",
  ]);
});

test("pending workers protect their driver until they are deleted", () => {
  const cluster = afterReclaim(
    merge(driver, sized("lab", 30, 0)),
    merge(workers, sized("lab", 40, 4)),
    4,
  );
  expect(cluster.evicted).toEqual([]);
  expect(cluster.delete("Pod/worker").wait(10 * minute).evicted).toEqual(["head"]);
});

test("workers that arrive during a preemptor's wait protect their driver", () => {
  const objects = [node("a1"), pod("head", sized("lab", 30, 0), driver)];
  const cluster = new ObjectCluster(objects, {}, queues).wait(60 * minute);
  // No eviction makes this pod fit, so its searches leave the driver running.
  cluster.add(pod("huge", sized("prod", 4, 1), selecting("none"))).wait(10 * minute);
  cluster.delete("Pod/huge").add(pod("worker", sized("lab", 2, 4), workers));
  expect(cluster.add(urgent).wait(10 * minute).evicted).toEqual([]);
});

test.each([
  [4, 0],
  [0, 1],
])("in a simulation, a JobSet whose workers have %i GPUs loses %i pods", (gpus, evictions) => {
  const folder = new Folder();
  const replicated = (name: string, template: Json) => ({ name, template: { spec: { template } } });
  const replicatedJobs = [
    replicated("driver", sized("lab", 16, 0)),
    replicated("workers", sized("lab", 16, gpus)),
  ];
  const at = (time: string) => ({ metadata: { creationTimestamp: `2026-03-01T${time}:00Z` } });
  const items = [
    object("jobset.x-k8s.io/v1alpha2", "JobSet", "train", at("01:00"), {
      spec: { replicatedJobs },
    }),
    merge(urgent, at("02:00")),
  ];
  const { stdout } = ganger(
    "simulate",
    folder.file("jobs.json", JSON.stringify({ kind: "List", items })),
    `--queues=${folder.file("queues.yaml", queues)}`,
    `--nodes=1x${gpu}=8,vcore=32`,
    "--run-time=3h",
    "--json",
  );
  expect(JSON.parse(stdout).total.evictions ?? 0).toBe(evictions);
});
