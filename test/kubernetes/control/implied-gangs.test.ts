// Workloads that declare no gang, from the scheduler's watches to its writes.
import { describe, expect, test } from "vitest";
import {
  annotated,
  gpu,
  inPodGroup,
  labelled,
  merge,
  podGroup,
  volcanoGroup,
} from "../support/objects.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";
import {
  coupledKinds,
  forKueue,
  job,
  jobSet,
  leaderWorkerSet,
  minimumKey,
  mpiJob,
  type Options,
  pytorchJob,
  ray,
  type Shape,
  service,
  stating,
  sweep,
  tfJob,
  trainingJob,
  Workload,
} from "../support/unedited-workloads.js";

type Create = (name: string) => Shape;
const kinds = Object.entries(coupledKinds);

const queues = (...leaves: string[]) => `
partitions:
  - name: default
    placementrules: [{ name: provided }, { name: tag, value: namespace, create: true }]
    queues: [{ name: root, submitacl: "*", queues: [${leaves}] }]`;
const withMax = (name: string, gpus: number) =>
  `{ name: ${name}, resources: { max: { ${gpu}: ${gpus} } } }`;

/** Fills the nodes, which come free one by one. */
async function fill(cluster: SimulatedCluster, nodes: number, everyMs = 10 * minute) {
  for (let i = 1; i <= nodes; i++) cluster.submit("busy", `single-${i}`, { runMs: i * everyMs });
  await cluster.wait(30_000);
}

/** The GPUs that a workload holds after a while on an empty cluster. */
const gpusAfter = (ms: number, nodes: number, shape: Shape, options?: Options, file?: string) =>
  SimulatedCluster.run(nodes, async (cluster) => {
    if (file) cluster.setQueues(file);
    const workload = new Workload(cluster, "lab", shape, options);
    await cluster.wait(ms);
    return workload.gpus;
  });

describe("two teams take turns on nodes that fit only one of their", () => {
  const finished = (
    create: Create,
    options?: Options,
    disturb?: (cluster: SimulatedCluster) => void,
    nodes = 4,
  ) =>
    SimulatedCluster.run(nodes, async (cluster) => {
      await fill(cluster, nodes);
      const both = ["vision", "speech"].map(
        (team) => new Workload(cluster, team, create(team), options),
      );
      await cluster.wait(2 * minute);
      disturb?.(cluster);
      await cluster.wait(3 * hour);
      return both.filter(({ endedAt }) => endedAt).length;
    });

  test.each(kinds)("%s, also under a new leader", async (_, create) => {
    expect(await finished((name) => create(name, 3))).toBe(2);
    expect(
      await finished(
        (name) => create(name, 3),
        {},
        (cluster) => cluster.changeLeader(),
      ),
    ).toBe(2);
  });

  test.each<[string, Create, Options?, number?]>([
    ["Jobs whose pods name a Kueue queue", (name) => job(name, 3, { pod: forKueue })],
    [
      "Jobs whose pods state a minimum for Volcano",
      (name) => job(name, 3, { pod: stating(3, "scheduling.volcano.sh/group-min-member") }),
    ],
    ["Jobs that state too high a minimum", (name) => job(name, 3, { pod: {}, job: stating(9) })],
    [
      "Jobs with an application ID",
      (name) => job(name, 3),
      { pods: labelled({ applicationId: "train" }) },
    ],
    [
      "exclusive LeaderWorkerSets",
      (name) => leaderWorkerSet(name, 3, { startup: "exclusive" }),
      {},
      3,
    ],
    ["elastic PyTorchJobs", (name) => pytorchJob(name, 6, 3)],
    [
      "PyTorchJobs of an old operator",
      (name) => trainingJob("PyTorchJob", name, 3, ["WORLD_SIZE", 3]),
    ],
    ["MPIJobs whose launchers wait", (name) => mpiJob(name, 3, { waits: true })],
    ["MPIJobs whose launchers are workers", (name) => mpiJob(name, 2, { gpus: 8 }), {}, 3],
    ["RayClusters that state a minimum", (name) => ray("RayCluster", name, 3, { pod: stating(4) })],
    [
      "JobSets with an initializer",
      (name) =>
        jobSet(name, { data: { gpus: 0, aloneMs: minute }, node: { size: 3, after: "Complete" } }),
    ],
    [
      "JobSets with a driver",
      (name) => jobSet(name, { driver: { gpus: 0 }, node: { size: 3, after: "Ready" } }),
    ],
  ])("%s", async (_, create, options, nodes) => {
    expect(await finished(create, options, undefined, nodes)).toBe(2);
  });

  test.each(["Jobs with a headless Service", "JobSets of equal Jobs"])(
    "%s in basic PodGroups",
    async (kind) => {
      const create = (name: string): Shape => {
        const { parts } = coupledKinds[kind](name, 3);
        const groupOf = ({ owner }) => owner.split("/")[1];
        const basic = { spec: { schedulingPolicy: { gang: undefined, basic: {} } } };
        return {
          objects: parts.map((part) => merge(podGroup(groupOf(part), 1, {}, "v1beta1"), basic)),
          // The Job controller names the group in the pods, but not in their template.
          parts: parts.map((part) => ({
            ...part,
            pod: merge(part.pod, inPodGroup(groupOf(part))),
            job: { spec: { template: { spec: { schedulingGroup: undefined } } } },
          })),
        };
      };
      expect(await finished(create)).toBe(2);
    },
  );

  test.each(["Jobs with a headless Service", "Jobs for Kueue", "JobSets of equal Jobs"])(
    "%s, whose pods are seen first",
    (kind) =>
      SimulatedCluster.run(5, async (cluster) => {
        cluster.submit("web", "server");
        const options = { isHidden: true, paceMs: 100 };
        const both = ["vision", "speech"].map(
          (team) => new Workload(cluster, team, coupledKinds[kind](team, 3), options),
        );
        await cluster.wait(500);
        options.isHidden = false;
        for (const each of both) each.sync();
        await cluster.wait(10_000);
        expect(both.map(({ gpus }) => gpus).sort()).toEqual([0, 24]);
        expect(cluster.messages.join()).not.toContain("in part");
      }),
  );

  test.each<[string, Create]>([
    [
      "RayJobs whose workers come late",
      (name) => {
        const [{ parts }, dueAt] = [ray("RayJob", name, 3), Date.now() + 5000];
        return { parts: [parts[0], { ...parts[1], allowed: () => (Date.now() < dueAt ? 0 : 3) }] };
      },
    ],
    [
      "JobSets whose later Jobs appear one by one",
      (name) =>
        jobSet(name, {
          driver: { gpus: 0 },
          a: { after: "Ready" },
          b: { size: 2, after: "Ready" },
        }),
    ],
  ])("%s", (_, create) =>
    SimulatedCluster.run(4, async (cluster) => {
      const both = ["vision", "speech"].map(
        (team) => new Workload(cluster, team, create(team), { paceMs: 300 }),
      );
      await cluster.wait(6000);
      for (const each of both) each.sync();
      await cluster.wait(minute);
      expect(both.map(({ gpus }) => gpus).sort()).toEqual([0, 24]);
    }),
  );

  test("but Jobs without evidence deadlock, with a warning that names the annotation", () =>
    SimulatedCluster.run(4, async (cluster) => {
      await fill(cluster, 4);
      const both = ["vision", "speech"].map(
        (team) => new Workload(cluster, team, job(team, 3, { pod: {} })),
      );
      await cluster.wait(hour);
      expect(both.map(({ gpus }) => gpus)).toEqual([16, 16]);
      const warning = expect.stringMatching(`has started in part.*${minimumKey}`);
      expect(cluster.messages).toEqual([warning, warning]);
    }));
});

test.each([undefined, "LeaderReady"] as const)(
  "of two groups with the startup policy %s, the one that fits works",
  (startup) =>
    SimulatedCluster.run(2, async (cluster) => {
      const groups = ["a", "b"].map(
        (name) => new Workload(cluster, "lab", leaderWorkerSet(name, 2, { set: "vllm", startup })),
      );
      await cluster.wait(10 * minute);
      expect(groups.map(({ gpus }) => gpus).sort()).toEqual([0, 16]);
    }),
);

describe("on two nodes, a workload of four", () => {
  const elastic = {
    main: {
      command: ["horovodrun"],
      args: ["--host-discovery-script", "/etc/mpi/discover_hosts.sh"],
    },
  };

  test.each(kinds)("holds nothing, and says why it is a gang and what helps: %s", (_, create) =>
    SimulatedCluster.run(2, async (cluster) => {
      const workload = new Workload(cluster, "lab", create("train", 4));
      await cluster.wait(hour);
      expect(workload.pods.filter(({ spec }) => spec.nodeName)).toEqual([]);
      expect(workload.reason).toMatch(
        RegExp(`cannot start.*; it is a gang of [45] pods, because .*${minimumKey}`),
      );
    }),
  );

  test.each(kinds.filter(([kind]) => !kind.includes("state")))(
    "starts in part if its pods state a minimum of 1 or 2: %s",
    async (kind, create) => {
      for (const minimum of kind.startsWith("JobSets") ? [1] : [1, 2])
        expect(await gpusAfter(20_000, 2, create("train", 4), { pods: stating(minimum) })).toBe(16);
    },
  );

  test.each<[string, Shape, Options?]>([
    ["a sweep for Kueue", sweep("sweep", 4, hour, { job: forKueue })],
    ["a sweep with a subdomain", job("sweep", 4, { completions: 9 })],
    ["a work queue", job("queue", 4, { job: { spec: { completions: undefined } } })],
    ["an Indexed Job", job("sweep", 4, { pod: {} })],
    [
      "a Job with the policy basic",
      job("sweep", 4, { job: { spec: { scheduling: { schedulingPolicy: { basic: {} } } } } }),
    ],
    ["a JobSet whose Jobs state 1", jobSet("sweep", { trial: { replicas: 4, job: stating(1) } })],
    ["a Job that the scheduler cannot see", job("train", 4), { isHidden: true }],
    ["an elastic PyTorchJob", pytorchJob("train", 4, 2)],
    ["a TFJob with parameter servers", tfJob("train", 4, { cluster: { ps: [], worker: [] } })],
    ["a TFJob with dynamic workers", tfJob("train", 4, { sparseCluster: { worker: {} } })],
    ["an elastic MPIJob", mpiJob("train", 4, elastic)],
    ["an MPIJob whose launcher states 1", mpiJob("train", 4, { pod: stating(1) })],
    [
      "a LeaderWorkerSet whose late workers state 1",
      leaderWorkerSet("serve", 4, { startup: "LeaderReady", worker: { pod: stating(1) } }),
    ],
    ["a RayCluster", ray("RayCluster", "ray", 4)],
    ["a RayService", ray("RayService", "ray", 4)],
    ["an autoscaling RayJob", ray("RayJob", "ray", 4, { sidecar: "autoscaler" })],
    [
      "a RayJob with a sidecar that submits",
      ray("RayJob", "ray", 4, { sidecar: "ray-job-submitter" }),
    ],
  ])("starts in part at once: %s", async (_, shape, options) => {
    expect(await gpusAfter(10_000, 2, shape, options)).toBe(16);
  });

  test.each(kinds.filter(([kind]) => !kind.includes("LeaderReady")))(
    "follows a declared minimum: %s",
    async (_, create) => {
      const shape = create("train", 4);
      const minMember = shape.parts.some(({ gpus }) => gpus === 0) ? 3 : 2;
      const objects = [volcanoGroup({ minMember })];
      const pods = annotated({ "scheduling.k8s.io/group-name": "train" });
      expect(await gpusAfter(10_000, 2, { ...shape, objects }, { pods })).toBe(16);
    },
  );

  test.each([
    ["is annotated", { job: stating(1) }],
    ["states a lower minimum", { job: stating(2) }],
    ["becomes a sweep", { size: 2, completions: 4 }],
  ])("starts once its waiting Job %s", (_, edit) =>
    SimulatedCluster.run(2, async (cluster) => {
      const train = new Workload(cluster, "lab", job("train", 4));
      await cluster.wait(hour);
      train.edit(edit);
      await cluster.wait(10_000);
      expect(train.gpus).toBe(16);
    }),
  );

  test("is told of the annotation if services are in its way", () =>
    SimulatedCluster.run(4, async (cluster) => {
      new Workload(cluster, "web", service("web", 2));
      const train = new Workload(cluster, "lab", mpiJob("train", 4));
      await cluster.wait(hour);
      expect(train.reason).toContain(minimumKey);
    }));

  test("starts nothing while its pods are created slowly", async () => {
    for (const [, create] of kinds)
      expect(await gpusAfter(minute, 12, create("train", 13), { paceMs: 1500 })).toBe(0);
  });

  test("starts nothing while it replaces a pending pod", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const train = new Workload(cluster, "lab", pytorchJob("train", 4));
      await cluster.wait(hour);
      cluster.deletePod(train.pods[0]);
      await cluster.wait(minute);
      expect(train.gpus).toBe(0);
    }));

  test("is no gang with others that only share its application ID", () =>
    SimulatedCluster.run(2, async (cluster) => {
      const pods = labelled({ applicationId: "team" });
      const both = ["a", "b"].map((name) => new Workload(cluster, "lab", job(name, 2), { pods }));
      await cluster.wait(3 * hour);
      expect(both.filter(({ endedAt }) => endedAt)).toHaveLength(2);
    }));
});

describe("an implied gang starts", () => {
  test("once its quota is raised, and holds nothing until then", () =>
    SimulatedCluster.run(4, async (cluster) => {
      cluster.setQueues(queues(withMax("lab", 16)));
      const train = new Workload(cluster, "lab", job("train", 3));
      await cluster.wait(hour);
      expect([train.gpus, train.reason]).toEqual([
        0,
        expect.stringContaining(`${minimumKey} of its Job`),
      ]);
      cluster.setQueues(queues(withMax("lab", 24)));
      await cluster.wait(minute);
      expect(train.gpus).toBe(24);
    }));

  test("only whole under the start gate quota, which has a timeout for declared gangs", () =>
    SimulatedCluster.run(
      3,
      async (cluster) => {
        cluster.submit("web", "server", { gpus: 4 });
        await cluster.wait(minute);
        const train = new Workload(cluster, "lab", job("train", 3));
        await cluster.wait(hour);
        expect(train.gpus).toBe(0);
      },
      { startGate: "quota" },
    ));

  test.each(kinds)("in a queue that accepts no gangs: %s", async (_, create) => {
    const file = queues("{ name: lab, properties: { application.sort.policy: fair } }");
    expect(await gpusAfter(20_000, 3, create("train", 3), {}, file)).toBe(24);
  });

  const exclusive = annotated({ "alpha.jobset.sigs.k8s.io/exclusive-topology": "rack" });
  /** JobSet's webhook refuses the other pods of a Job until its first is bound. */
  const firstAlone = ({ gpus }: Workload) => (gpus > 0 ? Infinity : 1);

  test.each<[string, number, number, Shape, Options?]>([
    [
      "with the pods that a ResourceQuota admits",
      70_000,
      16,
      job("train", 3, { allowed: () => 2 }),
    ],
    [
      "with fewer pods than it states",
      70_000,
      24,
      trainingJob("PyTorchJob", "train", 3, ["PET_NNODES", 5]),
    ],
    [
      "if its LeaderWorkerSet cannot be read",
      70_000,
      24,
      leaderWorkerSet("serve", 3, { startup: "LeaderReady" }),
      { isHidden: true },
    ],
    [
      "with late workers that are smaller than their leader",
      10_000,
      32,
      leaderWorkerSet("serve", 13, { startup: "LeaderReady", worker: { gpus: 2 } }),
    ],
    [
      "with exclusive-topology",
      10_000,
      32,
      jobSet("train", { slice: { replicas: 2, size: 2, pod: exclusive, allowed: firstAlone } }),
    ],
    [
      "its later Jobs with exclusive-topology",
      20_000,
      24,
      jobSet("train", {
        driver: { gpus: 0 },
        slice: {
          size: 3,
          pod: exclusive,
          allowed: (set) => (set.running(set.parts[0]) ? firstAlone(set) : 0),
        },
      }),
    ],
    [
      "the later pods that a ResourceQuota admits",
      80_000,
      16,
      jobSet("train", {
        driver: { gpus: 0 },
        node: { size: 3, allowed: (set) => 2 * set.running(set.parts[0]) },
      }),
    ],
    ["with a launcher that waits", 10_000, 32, mpiJob("train", 3, { waits: true, gpus: 8 })],
  ])("%s", async (_, ms, gpus, shape, options) => {
    expect(await gpusAfter(ms, 4, shape, options)).toBe(gpus);
  });

  test("pod by pod, and stays so, if a ResourceQuota admits only some at a time", () =>
    SimulatedCluster.run(4, async (cluster) => {
      const shape = job("many", 20, { allowed: () => 4, aloneMs: 10 * minute });
      const many = new Workload(cluster, "lab", shape, { paceMs: 2 * minute });
      await cluster.wait(59 * minute);
      expect(many.endedAt).toBeDefined();
    }));

  const [inCpu, inGpu] = ["cpu", "gpu"].map((name) => labelled({ queue: `root.${name}` }));
  test.each([
    [
      "LeaderWorkerSet",
      leaderWorkerSet("a", 3, { leader: { gpus: 0, pod: inCpu }, worker: { pod: inGpu } }),
    ],
    ["JobSet", jobSet("a", { driver: { gpus: 0, pod: inCpu }, workers: { size: 2, pod: inGpu } })],
  ])("in the two queues that the pods of its %s name", async (_, shape) => {
    expect(
      await gpusAfter(2 * minute, 2, shape, {}, queues(withMax("cpu", 1), "{ name: gpu }")),
    ).toBe(16);
  });

  test("whole if its Job is seen after its pods", () =>
    SimulatedCluster.run(3, async (cluster) => {
      await fill(cluster, 3);
      const train = new Workload(cluster, "lab", jobSet("train", { slice: { replicas: 3 } }), {
        isHidden: true,
      });
      await cluster.wait(minute);
      train.options.isHidden = false;
      train.sync();
      await cluster.wait(20 * minute);
      expect(train.gpus).toBe(0);
      await cluster.wait(10 * minute);
      expect(train.gpus).toBe(24);
    }));
});

describe("a running implied gang", () => {
  test("holds the places of workers that get their scheduler from a webhook", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const shape = leaderWorkerSet("serve", 3, { startup: "LeaderReady" });
      const templates = shape.objects[0].spec.leaderWorkerTemplate;
      for (const { spec } of [templates.leaderTemplate, templates.workerTemplate])
        delete spec.schedulerName;
      const other = new Workload(cluster, "other", job("other", 2));
      await cluster.wait(minute);
      const serve = new Workload(cluster, "lab", shape);
      await cluster.wait(2 * minute);
      expect([serve.gpus, other.gpus]).toEqual([0, 16]);
    }));

  test("holds nothing for workers that name another scheduler", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const worker = { pod: { spec: { schedulerName: "default-scheduler" } } };
      const serve = new Workload(
        cluster,
        "lab",
        leaderWorkerSet("serve", 3, { startup: "LeaderReady", worker }),
      );
      await cluster.wait(2 * minute);
      const other = new Workload(cluster, "other", job("other", 2));
      await cluster.wait(minute);
      expect([serve.gpus, other.gpus]).toEqual([8, 16]);
    }));

  test.each(kinds.filter(([kind]) => !/Ray/.test(kind)))(
    "is preempted whole, and returns: %s",
    (_, create) =>
      SimulatedCluster.run(3, async (cluster) => {
        cluster.setQueues(
          queues("{ name: lab }", `{ name: prod, resources: { guaranteed: { ${gpu}: 8 } } }`),
        );
        const train = new Workload(cluster, "lab", create("train", 3), { runMs: 10 * hour });
        await cluster.wait(hour);
        const owner = cluster.submit("prod", "owner", { runMs: hour });
        await cluster.wait(15 * minute);
        expect([cluster.running(owner), train.gpus]).toEqual([1, 0]);
        expect(train.losses).toBe(train.parts.reduce((sum, { size }) => sum + size, 0));
        await cluster.wait(hour);
        expect(train.isWorking).toBe(true);
      }),
  );

  test.each(kinds)(
    "keeps the node of a lost pod from waiting work, also under a new leader: %s",
    (_, create) =>
      SimulatedCluster.run(3, async (cluster) => {
        const train = new Workload(cluster, "lab", create("train", 3), { runMs: 10 * hour });
        await cluster.wait(minute);
        const other = new Workload(cluster, "other", sweep("sweep", 2, 10 * hour));
        for (let round = 0; round < 2; round++) {
          await cluster.wait(10 * minute);
          cluster.deletePod(
            train.pods.findLast(({ spec }) => gpu in spec.containers[0].resources.requests),
          );
          await cluster.wait(minute);
          expect([train.isWorking, other.gpus]).toEqual([true, 0]);
          cluster.changeLeader();
        }
      }),
  );

  test("frees its nodes when it is suspended or shrinks", () =>
    SimulatedCluster.run(4, async (cluster) => {
      const train = new Workload(cluster, "lab", job("train", 4), { runMs: 10 * hour });
      await cluster.wait(minute);
      const other = new Workload(cluster, "other", service("web", 4));
      train.edit({ size: 2 });
      await cluster.wait(30_000);
      cluster.deletePod(train.pods[0]);
      await cluster.wait(30_000);
      expect([train.gpus, other.gpus]).toEqual([16, 16]);
      train.edit({ job: { spec: { suspend: true } } });
      await cluster.wait(30_000);
      expect(other.gpus).toBe(32);
    }));

  test("follows a rolling update to a smaller group", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const serve = new Workload(cluster, "lab", leaderWorkerSet("serve", 3));
      await cluster.wait(minute);
      const smaller = leaderWorkerSet("serve", 2).parts;
      for (const [i, part] of serve.parts.entries()) Object.assign(part, smaller[i]);
      cluster.deletePod(serve.pods[0]);
      await cluster.wait(20_000);
      expect([serve.isWorking, serve.gpus]).toEqual([true, 16]);
    }));

  test("is not evicted while its later pods wait, even by a new leader", () =>
    SimulatedCluster.run(3, async (cluster) => {
      cluster.submit("busy", "single");
      const job = { spec: { backoffLimit: 0 } };
      const shape = jobSet("train", {
        driver: { gpus: 0, job },
        node: { size: 3, after: "Ready", job },
      });
      const train = new Workload(cluster, "lab", shape);
      await cluster.wait(10 * minute);
      cluster.changeLeader();
      await cluster.wait(hour);
      expect([train.running(train.parts[0]), train.gpus, train.losses]).toEqual([1, 0, 0]);
    }));

  test("keeps the nodes of its workers while its leader takes hours to get ready", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const shape = leaderWorkerSet("serve", 3, {
        startup: "LeaderReady",
        worker: { allowed: () => 0 },
      });
      const serve = new Workload(cluster, "lab", shape);
      await cluster.wait(minute);
      new Workload(cluster, "other", sweep("sweep", 2, 10 * hour));
      await cluster.wait(hour);
      cluster.changeLeader();
      await cluster.wait(2 * hour);
      serve.edit({ allowed: undefined });
      await cluster.wait(minute);
      expect([serve.isWorking, serve.losses]).toEqual([true, 0]);
    }));
});

describe("pods that were bound one by one, as by release 0.17, stay", () => {
  /** Binds the first pods of a workload with that release's record, while no scheduler runs. */
  function bindSingly(cluster: SimulatedCluster, { pods }: Workload, nodes: string[]): void {
    for (const pod of pods) {
      const node = gpu in pod.spec.containers[0].resources.requests ? nodes.shift() : "n0";
      if (node === undefined) continue;
      const { namespace, ownerReferences, annotations } = pod.metadata;
      const [{ kind, name, uid }] = ownerReferences;
      const record = JSON.stringify({ id: [namespace, kind, name, uid].join("/") });
      pod.metadata.annotations = { ...annotations, "ganger/application": record };
      pod.spec.nodeName = node;
      pod.status = { phase: "Running" };
      cluster.put(pod);
    }
  }

  test.each(kinds)("and get their replacements: %s", (_, create) =>
    SimulatedCluster.run(3, async (cluster) => {
      const shape = create("train", 3);
      for (const part of shape.parts) part.allowed = undefined;
      const train = new Workload(cluster, "lab", shape, { runMs: 10 * hour });
      bindSingly(cluster, train, ["n0", "n1", "n2"]);
      cluster.changeLeader();
      await cluster.wait(hour);
      expect([train.isWorking, train.losses]).toEqual([true, 0]);
      cluster.deletePod(train.pods.at(-1));
      await cluster.wait(2 * minute);
      await cluster.wait(hour);
      expect([train.isWorking, train.losses]).toEqual([true, 1]);
    }),
  );

  test.each(kinds)("even if two have started in part: %s", (_, create) =>
    SimulatedCluster.run(4, async (cluster) => {
      const both = ["vision", "speech"].map((team, i) => {
        const shape = create(team, 3);
        for (const part of shape.parts) part.allowed = undefined;
        const workload = new Workload(cluster, team, shape);
        bindSingly(cluster, workload, [`n${2 * i}`, `n${2 * i + 1}`]);
        return workload;
      });
      cluster.changeLeader();
      await cluster.wait(2 * hour);
      expect(both.map(({ losses }) => losses)).toEqual([0, 0]);
    }),
  );
});
