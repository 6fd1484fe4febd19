import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { main } from "../../src/cli/ganger.js";
import { createState } from "../../src/index.js";
import { readObjects } from "../../src/kubernetes/offline/read-objects.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { snapshot } from "../../src/protocol/snapshot.js";
import { startFake } from "../kubernetes/control/fake-server.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const example = join(import.meta.dirname, "../../docs/examples/cluster");

const queues = {
  partitions: [{ queues: [{ name: "root", submitacl: "*", queues: [{ name: "a" }] }] }],
};

/** The second job waits for the first, from 1 h to 2 h. */
const scenario = folder.file(
  "scenario.yaml",
  `queues: ${JSON.stringify(queues)}
nodes: [{ name: n, capacity: { gpu: 4 } }]
defaults: { queue: root.a, runTime: 2h, size: { gpu: 3 } }
applications: [{ name: early, members: 1 }, { name: late, members: 1, at: 1h }]
`,
);

describe("--state", () => {
  const late =
    '"late" is pending: the cluster has insufficient headroom: 3 of 4 gpu in use, 3 requested';

  test("a scenario is queried at a given time, or at its end", () => {
    expect(ganger("explain", "late", "--state", scenario, "--at", "1h30m").stdout).toContain(late);
    const { stdout } = ganger("explain", "--state", scenario);
    expect(stdout).toBe("0 applications running, 0 pending.\n");
  });

  test("a scenario query respects constraints and devices", slow, () => {
    const labelled = folder.file(
      "labelled.yaml",
      `queues: ${JSON.stringify(queues)}
nodes:
  - { name: fast, capacity: { gpu: 4 }, attributes: { disk: ssd } }
  - { name: slow, capacity: { gpu: 4 }, attributes: { disk: hdd } }
defaults:
  { queue: root.a, runTime: 2h, size: { gpu: 3 }, constraints: { nodeSelector: { disk: ssd } } }
applications: [{ name: early, members: 1 }, { name: late, members: 1, at: 1h }]
`,
    );
    const asked = ["--state", labelled, "--at", "1h1s"];
    const reason = "node selector disk=ssd does not match";
    expect(ganger("explain", ...asked).stdout).toContain(reason);
    expect(ganger("explain", "late", ...asked).stdout).toContain(reason);
  });

  test("a trace gives the same answer as the run that wrote it", () => {
    const trace = join(folder.path, "run.jsonl");
    expect(ganger("simulate", scenario, "--trace", trace).code).toBe(0);
    expect(ganger("explain", "late", "--state", trace, "--at", "1h30m").stdout).toContain(late);
  });

  test("a snapshot has a single point in time", () => {
    const decoded = decodeConfig(queues);
    if (!decoded.ok) throw new Error("bad queues");
    const lines = [...snapshot(createState({ config: decoded.config }))];
    const file = folder.file("state.jsonl", lines.join(""));
    expect(ganger("entitlement", "root.a", "--state", file)).toMatchObject({ code: 0 });
    const { stderr } = ganger("explain", "--state", file, "--at", "1h");
    expect(stderr).toContain("state.jsonl: a snapshot has no history");
    const cut = folder.file("cut.jsonl", lines.slice(0, -1).join(""));
    expect(ganger("explain", "--state", cut).stderr).toContain("the snapshot is cut off");
  });

  test.each([
    [["--at", "soon"], "2026-01-31T08:30:00Z, not 'soon'"],
    [["--nodes", "1xgpu=8"], "is a scenario, for which --nodes means nothing"],
    [["--pods", "p"], "--pods cannot be used with --state"],
    [["--job", "j"], "--job needs a Kubernetes cluster, not --state"],
  ])("%j is a usage error", (args, message) => {
    const { code, stderr } = ganger("explain", "--state", scenario, ...args);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  });
});

describe("ganger entitlement", () => {
  const files = ["nodes", "pods", "queues"].map((name) => `--${name}=${example}/${name}.yaml`);

  test("shows a queue's quota and usage, and a user's limits", () => {
    expect(ganger("entitlement", "root.research.vision", "--user=ada", ...files).stdout).toBe(
      `root.research.vision    max  guaranteed  used  pending  headroom
memory                512Gi           -   8Gi      8Gi     496Gi
nvidia.com/gpu           24           -     6        4        14
pods                    330           -     1        1       328
vcore                    64           -     8        8        48
the limit of user "ada" in queue root.research: 6 of 8 nvidia.com/gpu used
`,
    );
  });

  test("a guarantee that no queue borrows is called unused", () => {
    const guaranteed = JSON.stringify(queues).replace(
      '"a"',
      '"a","resources":{"guaranteed":{"gpu":4}}',
    );
    const text = readFileSync(scenario, "utf8").replace(JSON.stringify(queues), guaranteed);
    const state = folder.file("guaranteed.yaml", text);
    const { stdout } = ganger("entitlement", "root.a", "--state", state, "--at", "10m");
    expect(stdout).toContain("root.a leaves 1 gpu of its guarantee unused");
  });

  test("an unknown queue is an error that lists the existing ones", () => {
    const { code, stderr } = ganger("entitlement", "root.vision", ...files);
    expect([code, stderr]).toEqual([2, expect.stringContaining("only root, root.research, root.")]);
  });
});

describe("ganger what-if", () => {
  const files = ["nodes", "pods", "queues"].map((name) => `--${name}=${example}/${name}.yaml`);

  test("shows the effect of removing a node, also as JSON", () => {
    const { stdout } = ganger("what-if", "--remove-node", "gpu-1", "--json", ...files);
    expect(JSON.parse(stdout)).toMatchObject({
      placed: [{ applicationID: "lab/Job/depth", nodeID: "gpu-2" }],
      evicted: [{ applicationID: "lab/Job/segment" }],
    });
  });

  test("a job that would wait is explained, on other queues, too", () => {
    const changes = ["--job", `${example}/train.yaml`, "--new-queues", `${example}/generous.yaml`];
    const { stdout } = ganger("what-if", ...changes, ...files);
    expect(stdout).toContain(
      'Ask "train-0" of application "lab/Job/train" is pending: queue root.research has ' +
        "insufficient headroom",
    );
  });

  test("a scenario can have more nodes, too", () => {
    const state = ["--state", scenario, "--at", "1h30m"];
    const { stdout } = ganger("what-if", "--add-nodes", "n=1", ...state);
    expect(stdout).toMatch(/^"late" would start earlier: .* on n-new-1\.\n$/);
  });

  test("names the waiting job that a window makes infeasible, and the job that it evicts", () => {
    const { stdout } = ganger("what-if", "--window", "*=1h..,evict", "--for", "2h", ...files);
    expect(stdout).toContain('"lab/Job/depth" would not start: a window permanently closes');
    expect(stdout).toContain('"lab/Job/segment" would be evicted');
  });

  test.each([
    [["--window", "gpu-1"], "--window must be NODES=FROM..TO"],
    [["--window", "gpu-1=soon"], "--window must be a duration"],
    [["--window", "gpu-1=2h..1h"], "--window must end after its start"],
    [["--window", "gpu-1,n=1h"], 'there is no node "n"'],
    [[], "what-if needs one of --job, --new-queues, "],
    [["--add-nodes", "n"], "--add-nodes must be NODE=COUNT, such as n1=3, not 'n'"],
    [["--add-nodes", "n=2"], 'there is no node "n"'],
    [["--remove-node", "n"], 'there is no node "n"'],
    [["--end", "n"], 'there is no application or pod "n"'],
    [["--new-queues", "n"], "cannot read n: there is no such file"],
  ])("%j is a usage error", (changes, message) => {
    const { code, stderr } = ganger("what-if", ...changes, ...files);
    expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  });
});

describe("--kubeconfig", () => {
  test("a live cluster gives the same answers as its exports", slow, async () => {
    const load = (name: string) => readFileSync(join(example, name), "utf8");
    const list = (name: string) => {
      const read = readObjects(load(name));
      return read.ok ? { items: read.objects.map(({ kind, ...item }) => item) } : {};
    };
    const answers: Readonly<Record<string, object>> = {
      "/api/v1/nodes": list("nodes.yaml"),
      "/api/v1/pods": list("pods.yaml"),
      "/api/v1/namespaces/q/configmaps/yunikorn-configs": {
        data: { "queues.yaml": load("queues.yaml") },
      },
    };
    const server = await startFake(({ url = "" }, response) => {
      const answer = answers[url.replace(/\?.*/, "")];
      response.writeHead(answer === undefined ? 404 : 200);
      response.end(JSON.stringify(answer ?? { kind: "Status", message: "not found" }));
    });
    const kubeconfig = folder.file("kubeconfig", server.config.exportConfig());
    let written = "";
    const write = (text: string) => (written += text);
    const io = { stdout: { write }, stderr: { write }, now: () => 0 };
    const args = ["--kubeconfig", kubeconfig, "--namespace", "q"];
    const code = await main(["explain", "depth", ...args], io);
    expect(written).not.toContain("has no ConfigMap");
    await main(["explain", "--kubeconfig", kubeconfig], io);
    await server.stop();
    expect(written).toContain('namespace "default" has no ConfigMap with queues');
    expect(code).toBe(0);
    expect(written).toContain(
      'Ask "depth-q2v8z" of application "lab/Job/depth" is pending: the limit of user ' + '"ada"',
    );
  });

  test("an unreachable cluster is reported with its kubeconfig", async () => {
    let written = "";
    const write = (text: string) => (written += text);
    const io = { stdout: { write }, stderr: { write }, now: () => 0 };
    expect(await main(["explain", "--kubeconfig", join(folder.path, "none")], io)).toBe(2);
    expect(written).toContain("none: there is no such file");
  });
});
