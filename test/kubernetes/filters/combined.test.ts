import { expect } from "vitest";
import { selectedNodeKey } from "../../../src/kubernetes/objects/read-storage.js";
import { slow, testMany } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import {
  attachLimit,
  boundClaim,
  boundTo,
  claim,
  container,
  gpu,
  inPodGroup,
  mounting,
  node,
  pod,
  podGroup,
  storageClass,
  volume,
} from "../support/objects.js";
import { picker } from "../support/random.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const names = ["a1", "a2", "a3"];
const limit = 2;
const once = { spec: { accessModes: ["ReadWriteOncePod"] } };
const tolerant = { spec: { tolerations: [{ operator: "Exists" }] } };

/** Three nodes, of which `a3` is cordoned, with jobs, slow volumes and preemption at random. */
class Run {
  readonly cluster = urgentCluster(
    ...names.map((name) => node(name, { spec: { unschedulable: name === "a3" } })),
    ...names.map((name) => attachLimit(name, limit)),
    storageClass("disk"),
    ...boundClaim("shared"),
    ...boundClaim("once", once),
  );

  constructor(private readonly pick: ReturnType<typeof picker>) {}

  get pods(): Json[] {
    return [...this.cluster.objects.values()].filter(({ kind }) => kind === "Pod");
  }

  submit(job: string): void {
    const { pick } = this;
    const [size, priority] = [pick(1, 1, 2, 3), pick(0, 1, 2)];
    const members = Array.from({ length: size }, (_, i) => {
      const name = `${job}-${i}`;
      const claims = pick([], [name], [name, "shared"], ["shared"], i === 0 ? ["once"] : []);
      const traits = [container(pick(1, 2, 4)), urgent(priority), pick<Json>({}, tolerant)];
      const group = size > 1 ? inPodGroup(job) : {};
      return [claim(name, "disk"), pod(name, mounting(...claims), group, ...traits)];
    });
    this.cluster.add(
      podGroup(job, size, pick({}, { disruptionMode: "PodGroup" })),
      ...members.flat(),
    );
  }

  provision(): void {
    for (const [key, { metadata, spec }] of [...this.cluster.objects]) {
      const { namespace, name, annotations } = metadata;
      if (!annotations?.[selectedNodeKey] || spec.volumeName) continue;
      const created = volume(name, "disk", "a", { spec: { claimRef: { namespace, name } } });
      this.cluster.add(created).patch(key, boundTo(name));
    }
  }

  /** Deletes the jobs that have a matching pod. */
  end(matches: (pod: Json) => unknown): void {
    const jobOf = ({ metadata }: Json): string => metadata.name.split("-")[0];
    const jobs = this.pods.filter(matches).map(jobOf);
    const ended = this.pods.filter((each) => jobs.includes(jobOf(each)));
    this.cluster.delete(...ended.map(({ metadata }) => `Pod/${metadata.name}`));
  }

  check(): void {
    const claimsOf = ({ spec }: Json): string[] =>
      spec.volumes.map((each: Json) => each.persistentVolumeClaim.claimName);
    const gpusOf = ({ spec }: Json): number => Number(spec.containers[0].resources.requests[gpu]);
    const bound = this.pods.filter(({ spec }) => spec.nodeName);
    for (const name of names) {
      const local = bound.filter(({ spec }) => spec.nodeName === name);
      expect(new Set(local.flatMap(claimsOf)).size).toBeLessThanOrEqual(limit);
      expect(local.reduce((sum, each) => sum + gpusOf(each), 0)).toBeLessThanOrEqual(8);
    }
    expect(bound.flatMap(claimsOf).filter((name) => name === "once").length).toBeLessThan(2);
    expect(bound.filter(({ spec }) => spec.nodeName === "a3" && !spec.tolerations)).toEqual([]);
    const deleted = this.pods.filter(({ metadata }) => metadata.deletionTimestamp);
    expect(deleted.filter(({ spec }) => !spec.nodeName)).toEqual([]);
  }
}

testMany(Array.from({ length: 20 }, (_, i) => i))(
  "seed %i: no limit is exceeded, no unbound pod is deleted, and every job gets its turn",
  slow,
  (seed) => {
    const pick = picker(`${seed}`);
    const run = new Run(pick);
    for (let step = 0; step < 40; step++) {
      pick<() => unknown>(
        () => run.submit(`job${step}`),
        () => run.submit(`job${step}`),
        () => run.provision(),
        () => run.end(({ metadata }) => metadata.deletionTimestamp),
        () => run.end(() => pick(true, false, false, false, false)),
        () => pick(false, false, true) && run.cluster.restart(),
      )();
      run.cluster.wait(pick(0, 2000, 20_000));
      run.check();
    }
    for (let round = 0; round < 40 && run.pods.length > 0; round++) {
      run.end(({ spec }) => spec.nodeName);
      run.provision();
      run.cluster.wait(60_000);
      run.check();
    }
    expect(run.pods.map(({ metadata }) => run.cluster.pending(metadata.name))).toEqual([]);
  },
);
