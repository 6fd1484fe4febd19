import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { pod } from "../kubernetes/support/objects.js";
import { inGroup, ownedBy } from "../kubernetes/support/operator-pods.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const example = join(import.meta.dirname, "../../docs/examples/cluster");
const files = ["nodes", "pods", "queues"].map((name) => `--${name}=${example}/${name}.yaml`);

/** Queries the example cluster. */
function ask(...args: readonly string[]) {
  return ganger("explain", ...files, ...args);
}

/** Explains a dry run of this manifest. */
function askJob(text: string) {
  return ask("--job", folder.file("job.yaml", text));
}

/** A pod spec with this many GPUs. */
const gpus = (count: number) =>
  `{ containers: [{ name: main, resources: { limits: { nvidia.com/gpu: ${count} } } }] }`;

const template = `{ template: { spec: ${gpus(1)} } }`;
const daemons = `kind: DaemonSet\nmetadata: { name: d }\nspec: ${template}`;
const twin = `kind: Job\nmetadata: { name: depth, namespace: lab }\nspec: ${template}`;

describe("ganger explain on kubectl exports", () => {
  test("L-01 an ancestor's limit is named although the leaf has headroom", () => {
    const { code, stdout } = ask("depth");
    expect(code).toBe(0);
    expect(stdout).toContain(
      'Ask "depth-q2v8z" of application "lab/Job/depth" is pending: the limit of user ' +
        '"ada" in queue root.research has insufficient headroom: 6 of 8 nvidia.com/gpu in ' +
        "use, 4 requested. Queue root.research.vision itself has 14 nvidia.com/gpu left. " +
        'Largest consumer: "lab/Job/segment"',
    );
    expect(stdout).toContain('To unblock it, raise the limit of user "ada"');
  });

  test("without a name it lists the pending applications", () => {
    const [first, last] = ask().stdout.trim().split("\n");
    expect(first).toMatch(
      /^"lab\/Job\/depth" waits in queue root\.research\.vision: the limit of /,
    );
    expect(last).toBe("2 applications running, 1 pending.");
  });

  test("an elastic job whose minimum runs counts as running", () => {
    const spec = {
      schedulerName: "ganger",
      containers: [{ name: "main", resources: { limits: { "nvidia.com/gpu": 4 } } }],
    };
    const labels = { "scheduling.x-k8s.io/pod-group": "rl", queue: "root.research.speech" };
    const allocatable = { "nvidia.com/gpu": 8, pods: 110 };
    const items = [
      {
        apiVersion: "scheduling.x-k8s.io/v1alpha1",
        kind: "PodGroup",
        metadata: { name: "rl" },
        spec: { minMember: 2 },
      },
      { kind: "Pod", metadata: { name: "rl-0", labels }, spec: { ...spec, nodeName: "n" } },
      { kind: "Pod", metadata: { name: "rl-1", labels }, spec: { ...spec, nodeName: "n" } },
      { kind: "Pod", metadata: { name: "rl-2", labels }, spec },
    ];
    const node = { kind: "Node", metadata: { name: "n" }, status: { allocatable } };
    const pods = folder.file("elastic.json", JSON.stringify({ kind: "List", items }));
    const nodes = folder.file("node.json", JSON.stringify(node));
    const { stdout } = ganger(
      "explain",
      "--pods",
      pods,
      "--nodes",
      nodes,
      `--queues=${example}/queues.yaml`,
    );
    expect(stdout).toMatch(/ runs in part in .*\n1 application running, 0 pending\.\n$/);
  });

  test("with a run time the list includes start estimates", () => {
    const [first] = ask("--run-time", "4h").stdout.split("\n");
    expect(first).toMatch(/4 requested\. Without further submissions, it starts in 3h\.$/);
  });

  test("a pod larger than any node never starts, even if a quota blocks it first", () => {
    const pod = `kind: Pod\nmetadata: { name: huge, labels: { queue: root.research.speech } }`;
    const job = folder.file("huge.yaml", `${pod}\nspec: ${gpus(16)}\n`);
    expect(ask("--job", job, "--run-time", "1h").stdout).toMatch(
      / in use.* It cannot start in the cluster as it is now, even after/,
    );
  });

  test("it suggests --scheduler-name if all pods use another scheduler", () => {
    const text = "kind: Pod\nmetadata: { name: p }\nspec: { schedulerName: default-scheduler }\n";
    const pods = folder.file("left.yaml", text);
    const { stdout } = ganger(
      "explain",
      "--pods",
      pods,
      ...files.filter((f) => !f.includes("pods")),
    );
    expect(stdout).toContain("No pod names ganger as its scheduler. Try --scheduler-name.");
  });

  test("a Job is found by its own name although its PodGroup has another", () => {
    const member = pod("train-x", ownedBy("Job", "train"), inGroup("generated"), {
      metadata: { namespace: "lab" },
    });
    const pods = folder.file("grouped.json", JSON.stringify(member));
    const find = (name) => ganger("explain", name, files[0], files[2], "--pods", pods);
    expect(find("train").stdout).toContain("generated");
    expect(find("lab/train")).toEqual(find("train"));
    expect(find("other/train").code).toBe(2);
  });

  test("an application is found by its id, short id or pod name", () => {
    const answer =
      '"lab/Job/whisper" runs in queue root.research.speech: whisper-m4t9c on gpu-2.\n';
    for (const name of ["lab/Job/whisper", "whisper", "whisper-m4t9c"]) {
      expect(ask(name)).toEqual({ code: 0, stdout: answer, stderr: "" });
    }
  });

  test("an unknown name is an error that lists the pending applications", () => {
    const stderr = 'ganger: there is no application or pod "deep"; pending: lab/Job/depth\n';
    expect(ask("deep")).toEqual({ code: 2, stdout: "", stderr });
  });

  test("--json includes each pod's node and the full explanation", () => {
    const { applications } = JSON.parse(ask("depth", "--json").stdout);
    expect(applications).toMatchObject([
      {
        applicationID: "lab/Job/depth",
        outcome: "waits",
        pods: [{ name: "depth-q2v8z", nodeName: null, waitsFor: { kind: "account-full" } }],
        explanation: { level: { kind: "user", name: "ada", path: "root.research" } },
      },
    ]);
  });

  test("pods of another scheduler can be explained", () => {
    const pods = folder.file(
      "others.yaml",
      `kind: PodList
items:
  - metadata: { name: mine, namespace: n }
    spec: { schedulerName: ganger, nodeName: gpu-1 }
  - metadata: { name: idle, namespace: n, labels: { queue: root.web } }
    spec: { schedulerName: default-scheduler }
`,
    );
    const others = [...files.filter((option) => !option.startsWith("--pods")), `--pods=${pods}`];
    expect(ganger("explain", "idle", ...others).stderr).toContain(
      'pod "idle" uses the scheduler default-scheduler; add --scheduler-name default-',
    );
    const name = "--scheduler-name=default-scheduler";
    const { stdout } = ganger("explain", "idle", name, ...others);
    expect(stdout).toBe('"n/Pod/idle" starts at once in queue root.web: idle on gpu-1.\n');
    for (const names of [[name, "--scheduler-name=ganger"], [`${name},ganger`]]) {
      expect(ganger("explain", "idle", ...names, ...others).stdout).toContain("starts at once");
      expect(ganger("explain", "mine", ...names, ...others).stdout).toContain("mine on gpu-1");
    }
  });
});

describe("ganger explain --job", () => {
  test("a gang above its limit gets a remedy", () => {
    const { code, stdout } = ask("--job", join(example, "train.yaml"));
    expect(code).toBe(0);
    expect(stdout).toContain(
      'Ask "train-0" of application "lab/Job/train" is pending: it cannot start in the cluster',
    );
    expect(stdout).toContain("allows at most 8 nvidia.com/gpu, and its gang needs 16");
  });

  test("a job that fits is shown with its nodes", () => {
    const { stdout } = askJob(`
kind: Job
metadata: { name: small }
spec:
  parallelism: 5
  completions: 2
  template:
    metadata: { labels: { queue: root.research.speech } }
    spec: ${gpus(4)}
`);
    expect(stdout).toBe(
      '"default/Job/small" starts at once in queue root.research.speech: ' +
        "small-0 on gpu-2, small-1 on gpu-3.\n",
    );
  });

  test("a job that must preempt gets a start estimate", () => {
    const queues = folder.file(
      "guaranteed.yaml",
      `partitions:
  - queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: prod, resources: { guaranteed: { nvidia.com/gpu: 12 } } }
          - { name: research, queues: [{ name: vision }, { name: speech }] }
`,
    );
    const job = folder.file(
      "whole.yaml",
      `kind: Deployment
metadata: { name: shop }
spec:
  replicas: 3
  template:
    metadata: { labels: { queue: root.prod } }
    spec: ${gpus(4)}
`,
    );
    const others = [...files.slice(0, 2), "--queues", queues];
    expect(ganger("explain", "--job", job, ...others).stdout).toContain(
      "Placed: 2 of 3 pods. Likely to start in 30s (",
    );
  });

  test("an unknown queue rejects the job", () => {
    const { stdout } = askJob(`
kind: Pod
metadata: { name: lost, labels: { queue: root.reserch } }
spec: ${gpus(1)}
`);
    expect(stdout).toMatch(/^"default\/Pod\/lost" is rejected: .*root\.reserch/);
  });

  test.each([
    ["kind: Job\nspec: [\n", "job.yaml: line 2: this [ is not closed"],
    ["kind: Service\nmetadata: { name: s }\n", "job.yaml: it contains no pods"],
    ["a: b\n", "job.yaml: expected Kubernetes objects, each with a kind"],
    [
      "kind: Pod\nmetadata: { name: p, labels: { a: 5 } }\n",
      "Pod p: metadata.labels.a must be a string",
    ],
    ["kind: Pod\nspec: { containers: {} }\n", "Pod: spec.containers must be a list of"],
    ["kind: Pod\nspec: { containers: [], volumes: x }\n", "spec.volumes must be a list"],
    ["kind: Pod\nspec: { containers: [], affinity: { x: 1 } }\n", "has a spec.affinity.x that"],
    [daemons, "job.yaml: DaemonSet d cannot be submitted here: it has one pod per node"],
    [twin, "job.yaml: there is an application lab/Job/depth in the cluster already"],
  ])("%j is refused in one line that says where", (text, message) => {
    const { code, stdout, stderr } = askJob(text);
    expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
    expect(stderr).toContain(message);
  });
});

describe("missing or invalid files", () => {
  test("a missing export comes with the command that creates it", () => {
    const { code, stderr } = ganger("explain", "--nodes", join(folder.path, "nodes.yaml"));
    expect(code).toBe(2);
    expect(stderr).toContain("there is no such file; make it by: kubectl get nodes -o yaml > ");
  });

  test("queues without a partition are refused", () => {
    const empty = folder.file("empty.yaml", "");
    const { code, stderr } = ganger("explain", ...files.slice(0, 2), "--queues", empty);
    expect([code, stderr]).toEqual([2, `ganger: ${empty}: there are no queues in it\n`]);
  });

  test.each([
    ["an empty export", "apiVersion: v1\nitems: []\nkind: List\n"],
    ["nodes in the place of pods", "kind: Node\nmetadata: { name: n }\n"],
  ])("%s: it says that there are no pods, and where they come from", (_, text) => {
    const pods = `--pods=${folder.file("none.yaml", text)}`;
    const { stdout } = ganger("explain", pods, ...files.filter((_, at) => at !== 1));
    expect(stdout).toBe(
      "There are no pods. Export them with: kubectl get pods,jobs --all-namespaces -o yaml\n",
    );
  });

  test("queue errors have a line and column", () => {
    const bad = folder.file("bad.yaml", "partitions:\n  - queues:\n      - nmae: a\n");
    const { code, stderr } = ganger("explain", ...files.slice(0, 2), "--queues", bad);
    expect([code, stderr]).toEqual([2, expect.stringContaining(`${bad}:3:9 CFG_YAML unknown key`)]);
  });

  test.each([
    [["explain", "a", "b"], "too many arguments"],
    [["explain", "a", "--job", "b"], "explain takes either 'a' or --job"],
    [["explain", "--seed", "1"], "unknown option '--seed'"],
  ])("%j is a usage error", (args, message) => {
    expect(ganger(...args)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
  });
});
