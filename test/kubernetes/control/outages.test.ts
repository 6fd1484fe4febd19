// Promise 14 by examples: faults that pass, and guesses that are wrong.

import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { readJob } from "../../../src/kubernetes/objects/read-job.js";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import {
  cannotMount,
  crashesAfter,
  exits,
  noSecret,
  recorded,
  registryDown,
  rejects,
} from "../support/kubelet-statuses.js";
import { namespaceWith } from "../support/objects.js";
import { hour, type Job, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const { run } = SimulatedCluster;
const [startError, crash] = [exits(128, "StartError"), crashesAfter(10_000)];

function submitMany(cluster: SimulatedCluster, count: number, job: Partial<Job> = {}): Job[] {
  return Array.from({ length: count }, (_, i) => cluster.submit(`team${i % 2}`, `job${i}`, job));
}

const count = ({ jobs }: SimulatedCluster, outcome: Job["outcome"]) =>
  jobs.filter((job) => job.outcome === outcome).length;

describe("the start timeout", () => {
  test.for([
    ["wrong-tag", 30],
    ["wrong-platform", 30],
    ["invalid-image", 30],
    ["no-secret", 30],
    ["wrong-repository", 360],
    ["no-login", 360],
    ["no-secret-key", 360],
    ["runs-as-root", 360],
    ["no-secret-volume", 360],
  ] as const)("evicts a Job of eight with %s after %i minutes", slow, ([mistake, minutes]) =>
    run(1, async (cluster) => {
      cluster.submit("lab", "faulty", { members: 8, gpus: 1, status: recorded(mistake) });
      await cluster.wait(minute);
      const next = cluster.submit("other", "next");
      await cluster.wait((minutes - 2) * minute);
      expect(cluster.running(next)).toBe(0);
      await cluster.wait(7 * minute);
      expect(cluster.running(next)).toBe(1);
    }),
  );

  test.each([
    { members: 8, gpus: 1 },
    { members: 2 },
    { members: 2, kind: null, retries: 0 },
    { members: 2, kind: null, retries: 0, hasDriver: true },
    { members: 2, kind: "PyTorchJob", retries: 0 },
  ])("ends none of a backlog like %j in a registry outage of five hours", slow, async (job) => {
    const scenario = async (cluster: SimulatedCluster) => {
      submitMany(cluster, 6, job);
      await cluster.outage(5 * hour, registryDown);
      await cluster.wait(20 * minute);
      return [count(cluster, "failed"), cluster.workingGpus];
    };
    const [, withoutTimeout] = await run(4, scenario, { podStartTimeoutMs: 0 });
    expect(withoutTimeout).toBeGreaterThan(0);
    expect(await run(4, scenario)).toEqual([0, withoutTimeout]);
  });

  test.each([
    ["a registry outage", registryDown, 1],
    ["a late Secret", noSecret, 1],
    ["a slow pull", cannotMount, 1],
    ["a slow pull while another gang waits", cannotMount, 2],
  ])("evicts nothing in 70 minutes of %s", (_, status, gangs) =>
    run(6, async (cluster) => {
      const [job] = submitMany(cluster, gangs, { members: 4 });
      await cluster.outage(70 * minute, status);
      await cluster.wait(minute);
      expect([cluster.running(job), job.losses]).toEqual([4, 0]);
    }),
  );

  test.each([[["n1"]], [["n1", "n2", "n3"]]])(
    "leaves members on %j, which lack the image, if no node is free",
    (nodes) =>
      run(4, async (cluster) => {
        const job = cluster.submit("lab", "train", { members: 8, gpus: 4, retries: Infinity });
        await cluster.outage(45 * minute, registryDown, nodes);
        await cluster.wait(minute);
        expect([cluster.running(job), job.losses]).toEqual([8, 0]);
      }),
  );

  test.each([
    ["its quota", 4, { quota: 8 }, undefined],
    ["a node", 2, {}, "failed"],
  ])("with a late Secret, while another team waits for %s", (_, nodes, limits, outcome) =>
    run(nodes, async (cluster) => {
      cluster.put(namespaceWith("other", limits));
      const job = cluster.submit("lab", "train", { members: 8, gpus: 1, status: noSecret });
      await cluster.wait(minute);
      for (const name of ["first", "second"]) cluster.submit("other", name);
      await cluster.wait(25 * minute);
      expect(cluster.workingGpus).toBe(8);
      await cluster.wait(20 * minute);
      expect(job.outcome).toBe(outcome);
    }),
  );

  test("moves a gang that runs nowhere after six hours", () =>
    run(2, async (cluster) => {
      const job = cluster.submit("lab", "train", { members: 2, gpus: 4 });
      await cluster.outage(6.2 * hour, registryDown, ["n0"]);
      expect([cluster.running(job), job.losses]).toEqual([2, 2]);
    }));
});

describe("refusals", () => {
  test.each([
    ["Job", "train"],
    [null, "typo"],
  ])("do not pass from a gang of kind %s with the image %s to its correction", (kind, image) =>
    run(2, async (cluster) => {
      const typo = cluster.submit("lab", "train", { members: 2, kind, image, status: startError });
      await cluster.wait(5 * minute);
      cluster.end(typo, "deleted");
      cluster.submit("lab", "train", { members: 2, kind });
      await cluster.wait(minute);
      expect(cluster.workingGpus).toBe(16);
    }),
  );

  test("last a minute after a node has rejected two members at once", () =>
    run(2, async (cluster) => {
      cluster.submit("lab", "train", { members: 4, gpus: 4 });
      await cluster.outage(10_000, rejects(), ["n0"]);
      await cluster.wait(minute);
      expect(cluster.workingGpus).toBe(16);
    }));

  test.each([
    [8, 100, 15],
    [4, 20, 30],
    [2, 20, 120],
  ])("of %i nodes of 8 that fail for %i minutes end within %i more", slow, (size, minutes, wait) =>
    run(8, async (cluster) => {
      submitMany(cluster, 24, { retries: 20 });
      await cluster.outage(
        minutes * minute,
        rejects(),
        Array.from({ length: size }, (_, i) => `n${i}`),
      );
      await cluster.wait(wait * minute);
      expect(cluster.workingGpus).toBe(64);
    }),
  );

  test("end soon after an outage in which a gang has tried only one node again", slow, () =>
    run(4, async (cluster) => {
      cluster.submit("lab", "train", { members: 8, gpus: 4, retries: Infinity });
      await cluster.outage(45 * minute, rejects());
      await cluster.wait(16 * minute);
      expect(cluster.workingGpus).toBe(32);
    }),
  );

  test("keep a Job from spending its retries on node after node", () =>
    run(16, async (cluster) => {
      const job = cluster.submit("lab", "train");
      await cluster.outage(40 * minute, startError);
      await cluster.wait(15 * minute);
      expect(cluster.running(job)).toBe(1);
    }));

  test("let a Job with a wrong command fail within two hours", () =>
    run(1, async (cluster) => {
      const job = cluster.submit("lab", "typo", { status: startError });
      await cluster.wait(2 * hour);
      expect(job.outcome).toBe("failed");
    }));

  test.each([rejects(), crash])("and trial pods can be turned off (%#)", (status) =>
    run(
      1,
      async (cluster) => {
        const job = cluster.submit("lab", "first", { retries: 1 });
        await cluster.outage(40_000, status);
        expect(job.outcome).toBe("failed");
        const { pods } = cluster.submit("lab", "gang", { members: 8, gpus: 1 });
        await cluster.outage(10_000, registryDown);
        expect([...pods].filter(({ spec }) => spec.nodeName)).toHaveLength(8);
      },
      { nodeRefusals: false },
    ),
  );
});

describe("after an early crash", () => {
  test("a gang leaves that node, and not those on which its peers crash later", () =>
    run(3, async (cluster) => {
      const job = cluster.submit("lab", "train", { members: 2 });
      cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" ? crash : crashesAfter(15_000));
      await cluster.wait(10_000);
      await cluster.outage(2 * minute, crash, ["n0"]);
      expect([cluster.running(job), job.losses]).toEqual([2, 2]);
    }));

  test.for(
    fewerInCI([
      [["n0"], 1],
      [["n0"], 2],
      [["n0", "n1"], 2],
    ] as const),
  )("the nodes %j fail no Job in the backlog of %i teams", slow, ([nodes, teams]) =>
    run(6, async (cluster) => {
      for (let i = 0; i < 30; i++) cluster.submit(`team${i % teams}`, `job${i}`, { runMs: hour });
      await cluster.outage(10 * hour, crash, nodes);
      expect(count(cluster, "succeeded")).toBe(30);
    }),
  );

  test("Jobs of two teams with one bug do not pass for working in their first seconds", slow, () =>
    run(6, async (cluster) => {
      cluster.submit("lab", "busy", { members: 4 });
      await cluster.wait(minute);
      submitMany(cluster, 12, { image: "bug", status: crash });
      await cluster.wait(hour);
      expect(count(cluster, "failed")).toBe(12);
    }),
  );

  test("a few Jobs wait for other nodes once one of them works there", slow, () =>
    run(2, async (cluster) => {
      cluster.submit("lab", "brief", { runMs: 2 * minute });
      await cluster.wait(minute);
      submitMany(cluster, 4, { runMs: hour });
      await cluster.outage(5 * hour, crash, ["n1"]);
      expect(count(cluster, "succeeded")).toBe(5);
    }),
  );

  test(
    "twelve Jobs that crash on the only free node wait until other nodes show the cause",
    slow,
    async () => {
      const play = (hasBug: boolean) =>
        run(5, async (cluster) => {
          cluster.submit("lab", "busy", { members: 4, runMs: 90 * minute });
          await cluster.wait(minute);
          const jobs = submitMany(cluster, 12, { runMs: hour, status: hasBug ? crash : undefined });
          const faulty = hasBug ? [] : ["n4"];
          await cluster.outage(85 * minute, crash, faulty);
          const losses = jobs.map((job) => job.losses);
          await cluster.outage(hasBug ? 40 * minute : 4 * hour, crash, faulty);
          return { losses, outcomes: jobs.map((job) => job.outcome) };
        });
      const { losses, outcomes } = await play(true);
      expect(outcomes).toEqual(Array(12).fill("failed"));
      expect(await play(false)).toEqual({ losses, outcomes: Array(12).fill("succeeded") });
    },
  );

  test(
    "three Jobs with a bug get their node blamed if others wait, and are told what to do",
    slow,
    () =>
      run(5, async (cluster) => {
        cluster.put(namespaceWith("other", { quota: 8 }));
        cluster.submit("lab", "busy", { members: 3 });
        for (let i = 0; i < 7; i++) cluster.submit("other", `job${i}`);
        await cluster.wait(10 * minute);
        const jobs = [0, 1, 2].map((i) => cluster.submit("lab", `bug${i}`, { status: crash }));
        await cluster.wait(2 * hour);
        const waiting = jobs.filter(({ outcome }) => outcome === undefined);
        const told = pendingReasons(cluster.shim, Date.now()).filter(({ sentence }) =>
          /until 2026-01-01 04:.* UTC, after EarlyCrash; if the log/.test(sentence),
        );
        expect([waiting.length, told.length]).toEqual([3, 3]);
      }),
  );

  test.each([
    [1, "train", 1],
    [3, "train", 1],
    [5, "train", 1],
    [10, "sweep", 1],
    [10, "train", 2],
  ])(
    "%i Jobs with a bug and the image %s fail within an hour on %i free nodes",
    slow,
    (jobs, image, free) =>
      run(4 + free, async (cluster) => {
        cluster.submit("lab", "busy", { members: 4 });
        await cluster.wait(minute);
        for (let i = 0; i < jobs; i++) cluster.submit("lab", `bug${i}`, { image, status: crash });
        await cluster.wait(hour);
        expect(count(cluster, "failed")).toBe(jobs);
      }),
  );
});

test("the Job of the manual pays no retry for a drain", () => {
  const job = load(readFileSync("docs/kubernetes/gang-job.yaml", "utf8"));
  expect(readJob(job).onEviction).toBe("Ignore");
});
