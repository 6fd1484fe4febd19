// Four jobs of 8 GPUs and one hour wait 90 minutes on average under a maximum of 8 GPUs, and not at
// all without it.

import { describe, expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const four = [1, 2, 3, 4];
const lines = (...rows: string[]) => `${rows.join("\n")}\n`;
const list = (items: readonly object[]) =>
  JSON.stringify({ apiVersion: "v1", kind: "List", items });

function simulate(workload: string, queues: string, ...args: string[]) {
  const files = [folder.file("jobs", workload), "--queues", folder.file("queues", queues)];
  const { stdout, stderr } = ganger("simulate", ...files, "--json", ...args);
  if (stdout === "") throw new Error(stderr);
  const { total, queues: used } = JSON.parse(stdout);
  const paths = used.map(({ queue }: { queue: string }) => queue);
  return { minutes: total.wait.mean / 60_000, paths, stderr };
}

const printed = (text: string) => ganger("validate", folder.file("export", text), "--print").stdout;

describe("the printed file of Slurm's associations", () => {
  const associations = lines(
    "Account|ParentName|User|Share|GrpTRES",
    "root|||1|",
    "science|root||1|",
    "arts|root||1|gres/gpu=8",
    ...["lab", "bio", "1234", "phys.hep"].map((name) => `${name}|science||1|gres/gpu=8`),
    "cells|bio||1|",
    "gpu|root||1|",
    "default|root||1|",
  );
  const logOf = (account: string, partition = "gpus") =>
    lines(
      "JobID|User|Account|Partition|Submit|Elapsed|AllocTRES",
      ...four.map(
        (id) =>
          `${id}|ann|${account}|${partition}|2026-03-01T01:00:00|01:00:00|cpu=8,gres/gpu=8,node=1`,
      ),
    );
  const nodes = "--nodes=8xgpu=8,vcore=64";

  test.each(["arts", "lab", "LAB", "bio", "cells", "1234", "phys.hep"])(
    "gives the account %s the waits of the export",
    (account) => {
      const [log, file] = [logOf(account), printed(associations)];
      const runs = [
        simulate(log, associations, nodes),
        simulate(log, file, nodes),
        simulate(log, file, nodes, "--columns=queue=Account"),
      ];
      expect(runs.map(({ minutes }) => minutes)).toEqual([90, 90, 90]);
      expect(runs[1]?.stderr).not.toContain("no such queue");
    },
  );

  test("warns of the jobs of an unknown account", () => {
    expect(simulate(logOf("guest"), printed(associations), nodes)).toMatchObject({
      minutes: 0,
      stderr: expect.stringContaining("run in new queues"),
    });
  });

  test.each(["gpu", "default", "science"])(
    "ignores the account named like partition %s",
    (name) => {
      for (const queues of [associations, printed(associations)])
        expect(simulate(logOf("lab", name), queues, nodes).minutes).toBe(90);
    },
  );

  test("prefers a queue for the partition without its rule for accounts", () => {
    const file = printed(associations).replace(/ *- name: tag\n.*ganger\/account\n/, "");
    expect(simulate(logOf("science", "cells"), file, nodes).minutes).toBe(90);
  });
});

test.each([
  ["a template", "{ name: provided, create: true }", "childtemplate: { maxapplications: 2 },"],
  ["a parent", "{ name: provided, create: true, parent: { name: fixed, value: users } }", ""],
])("a file with %s for new queues creates the queue of a partition", (_, rule, template) => {
  const leaves = "[{ name: users, parent: true }, { name: d, queues: [{ name: lab }] }]";
  const root = `{ name: root, submitacl: "*", ${template} queues: ${leaves} }`;
  const log = lines(
    "JobID|User|Account|Partition|Submit|Elapsed|AllocTRES",
    "1|ann|lab|cpu|2026-03-01T01:00:00|01:00:00|cpu=8,node=1",
  );
  const file = `partitions: [{ placementrules: [${rule}], queues: [${root}] }]`;
  const { paths, stderr } = simulate(log, file, "--nodes=1xvcore=64");
  expect([paths, stderr]).toEqual([["root.cpu"], expect.not.stringContaining("no such queue")]);
});

test.each([
  ["volcano", "root.default"],
  ["ganger", "root.namespaces.team"],
])("beside Volcano's queue default, a Job for %s runs in %s, as on a cluster", (name, path) => {
  const queue = { kind: "Queue", metadata: { name: "default" }, spec: {} };
  const exported = list([{ apiVersion: "scheduling.volcano.sh/v1beta1", ...queue }]);
  const containers = [{ name: "main", resources: { requests: { cpu: 1 } } }];
  const job = {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "job", namespace: "team" },
    spec: { template: { spec: { schedulerName: name, containers } } },
  };
  for (const queues of [exported, printed(exported)])
    expect(simulate(list([job]), queues, "--nodes=1xvcore=8", "--run-time=1h").paths).toEqual([
      path,
    ]);
});

test("the printed file of a Volcano hierarchy gives a table the waits of the export", () => {
  const queue = (name: string, spec: object) => ({
    apiVersion: "scheduling.volcano.sh/v1beta1",
    kind: "Queue",
    metadata: { name },
    spec,
  });
  const capability = { "nvidia.com/gpu": 8 };
  const exported = list([queue("dept", {}), queue("lab", { parent: "dept", capability })]);
  const table = lines("at,time,gpus,team", ...four.map(() => "0,3600,8,lab"));
  const args = [
    "--nodes=8xnvidia.com/gpu=8",
    "--columns=submit=at,run=time,nvidia.com/gpu=gpus,queue=team",
  ];
  for (const queues of [exported, printed(exported)])
    expect(simulate(table, queues, ...args).minutes).toBe(90);
});

describe("under placement rules, a manifest", () => {
  const nested = `
partitions:
  - placementrules: [{ name: provided }, { name: fixed, value: root.rest }]
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: rest }
          - { name: dept, queues: [{ name: lab, resources: { max: { nvidia.com/gpu: 8 } } }] }`;
  const containers = [{ name: "main", resources: { limits: { "nvidia.com/gpu": 8 } } }];
  const jobsWith = (metadata: object) =>
    four.map((i) => ({
      apiVersion: "batch/v1",
      kind: "Job",
      metadata: { name: `job${i}` },
      spec: { template: { metadata, spec: { containers } } },
    }));
  const volcanoJobs = four.map((i) => ({
    apiVersion: "batch.volcano.sh/v1alpha1",
    kind: "Job",
    metadata: { name: `job${i}` },
    spec: { queue: "lab", tasks: [{ template: { spec: { containers } } }] },
  }));
  const run = (items: readonly object[]) =>
    simulate(list(items), nested, "--nodes=8xnvidia.com/gpu=8", "--run-time=1h");

  test.each([
    ["KAI's label", jobsWith({ labels: { "kai.scheduler/queue": "lab" } })],
    ["Kueue's label", jobsWith({ labels: { "kueue.x-k8s.io/queue-name": "lab" } })],
    [
      "Volcano's annotation",
      jobsWith({ annotations: { "scheduling.volcano.sh/queue-name": "Lab" } }),
    ],
    ["the queue of its PodGroup", volcanoJobs],
  ])("finds a nested queue by %s", (_, items) => {
    const { minutes, stderr } = run(items);
    expect([minutes, stderr]).toEqual([90, expect.not.stringContaining("no such queue")]);
  });

  test("finds none by YuniKorn's label, as on a cluster", () => {
    expect(run(jobsWith({ labels: { queue: "lab" } })).minutes).toBe(0);
  });
});
