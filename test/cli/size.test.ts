import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { describe, expect, test } from "vitest";
import { renderSizing } from "../../src/cli/size/render-sizing.js";
import { findSize } from "../../src/cli/size/search.js";
import { type Metrics, metricsOf } from "../../src/report/metrics/metrics.js";
import { Random } from "../../src/sim/random.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { aJob, aWorkload } from "../sim/run/a-workload.js";
import { gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const hour = 3_600_000;

/** A log with the rows `submit,run,gpu,queue`, and the options that run it on 8-GPU nodes. */
function log(rows: string, nodes: number): string[] {
  const file = folder.file("log.csv", `submit,run,gpu,queue\n${rows}`);
  return [file, "--columns=submit=submit,run=run,gpu=gpu,queue=queue", `--nodes=${nodes}xgpu=8`];
}

function quotas(bounds: object = { resources: { max: { gpu: 8 } } }): string {
  const queues = ["vision", "speech"].map((name) => ({ name, ...bounds }));
  const partitions = [{ name: "default", queues: [{ name: "root", submitacl: "*", queues }] }];
  return folder.file("quotas.yaml", JSON.stringify({ partitions }));
}

const size = (...args: string[]) => gangerLater("size", "--threads=1", ...args);
const sizings = async (...args: string[]) =>
  JSON.parse((await size("--json", ...args)).stdout).sizings;
const twoTeams = "0,3600,8,vision\n0,3600,8,speech\n".repeat(3);
const oneLine = (text: string): string => text.replaceAll("\n", " ");

test.each([1, 2, 3, 4, 5, 6])(
  "workload %i: the size is that of an exhaustive scan",
  slow,
  async (seed) => {
    const random = new Random(seed);
    const draw = (min: number, max: number): number => random.within({ min, max });
    const row = (): string => `${draw(0, 9000)},${draw(600, 7200)},${2 ** draw(1, 4)},a\n`;
    const present = draw(2, 9);
    const input = log(Array.from({ length: 14 }, row).join(""), present);
    let scanned = 0;
    for (let isMet = false; !isMet;) {
      const added = ++scanned - present;
      const set =
        added === 0 ? "as-is" : added > 0 ? `add-nodes=${added}` : `remove-nodes=${-added}`;
      const { stdout } = await gangerLater("simulate", ...input, `--set=${set}`, "--json");
      const { total, done } = JSON.parse(stdout);
      isMet = done === 14 && total.wait.p95 <= hour / 2;
    }
    const [{ nodes, notMonotonic }] = await sizings(...input, "--target=p95=30m", "--seeds=1");
    expect(notMonotonic?.meets ?? nodes).toBe(scanned);
  },
);

test(
  "the answer and its neighbour have all seeds, and a higher load needs more",
  slow,
  async () => {
    const rows = Array.from({ length: 12 }, (_, i) => `${i * 1000},3600,8,a\n`).join("");
    const [now, later] = await sizings(...log(rows, 2), "--target=max=1m", "--seeds=3");
    expect(now).toMatchObject({ load: 1, nodes: 4, settings: "add-nodes=2" });
    expect(now.curve.filter(({ seeds }: { seeds: number }) => seeds === 3)).toMatchObject([
      { nodes: 3, meets: false },
      { nodes: 4, meets: true },
    ]);
    expect(later).toMatchObject({ load: 1.2, nodes: 5, settings: "add-nodes=3+load=1.2" });
  },
);

test(
  "a small queue counts only with --per-queue, and --node sets the type to add",
  slow,
  async () => {
    const input = log(`${"0,7200,8,big\n".repeat(4)}60,3600,8,small\n`, 4);
    const target = ["--target=mean=30m", "--seeds=1"];
    expect((await sizings(...input, ...target))[0].nodes).toBe(4);
    expect((await sizings(...input, ...target, "--per-queue"))[0].nodes).toBe(5);
    const [larger] = await sizings(...log(twoTeams, 2), "--target=max=0s", "--node=gpu=16");
    expect(larger.settings).toBe("add-nodes=2xgpu=16");
  },
);

test("small nodes are added until a waiting gang fits on them", slow, async () => {
  const file = folder.file("gangs.csv", "at,pods\n0,4\n0,4\n");
  const input = [file, "--columns=submit=at,run=3600,gpu=2,members=pods", "--nodes=1xgpu=8"];
  const [{ settings }] = await sizings(...input, "--target=max=1m", "--node=gpu=2", "--seeds=1");
  expect(settings).toBe("add-nodes=4xgpu=2");
});

test("a quota that no size overcomes is named, and its remedy works", slow, async () => {
  const args = [...log(twoTeams, 2), `--queues=${quotas()}`, "--target=p95=1m"];
  const { code, stdout } = await size(...args);
  expect(code).toBe(1);
  expect(oneLine(stdout)).toMatch(
    /no number of nodes meets .* 100 % of the wait is due to queue quotas.* quotas=scaled/,
  );
  expect((await sizings(...args, "--set=quotas=scaled"))[0].nodes).toBe(6);
});

test("a user limit is named with its user", async () => {
  const file = folder.file(
    "users.csv",
    `at,user,team\n0,bob,vision\n${"0,ann,vision\n".repeat(3)}`,
  );
  const columns = "--columns=submit=at,run=3600,gpu=8,user=user,queue=team";
  const limits = [{ users: ["*"], maxapplications: 1 }];
  const queues = `--queues=${quotas({ limits })}`;
  const { stdout } = await size(file, columns, "--nodes=4xgpu=8", queues, "--target=max=1m");
  expect(oneLine(stdout)).toContain("limits, in queue root.vision, where user ann waits longest");
});

test("jobs that exceed their quota are reported with their queue", async () => {
  const sized = async (rows: string): Promise<string> =>
    oneLine((await size(...log(rows, 2), `--queues=${quotas()}`, "--target=max=1m")).stdout);
  expect(await sized("0,60,8,speech\n0,60,16,vision\n")).toContain('1 job of "root.vision"');
  expect(await sized("0,60,16,vision\n")).toContain("missed, 1 not done");
});

test("the time that jobs lose to evictions counts", slow, async () => {
  const rows = "0,36000,8,vision\n0,36000,8,vision\n3600,36000,8,speech\n";
  const sharing = [`--queues=${quotas()}`, "--set=quotas=shared", "--target=max=10m", "--seeds=1"];
  const { stdout } = await size(...log(rows, 2), ...sharing);
  expect(stdout).toContain("a max delay of at most 10 min");
  expect(stdout).toMatch(/^ +2 .* missed +interruptions$/m);
  expect(stdout).toContain("the target needs 3 nodes");
});

describe("with recorded waits", () => {
  const recorded = (rows: readonly string[], nodes: number): string[] => [
    folder.file("waits.csv", `submit,wait,run\n${rows.join("\n")}\n`),
    "--columns=submit=submit,wait=wait,run=run,gpu=8",
    `--nodes=${nodes}xgpu=8`,
    "--target=p95=1m",
    "--seeds=1",
  ];

  test("a failed calibration gives the curve, but no number", async () => {
    const input = recorded(["0,7200,600", "3600,7200,600", "7200,7200,600"], 4);
    const { code, stdout } = await size(...input);
    expect(code).toBe(1);
    expect(oneLine(stdout)).toMatch(
      /far from the recorded.* met .*no number of nodes is given.* warning above names/,
    );
    expect(await sizings(...input)).toMatchObject([{ nodes: null, settings: null }]);
  });

  test("a setting that is meant to change the waits does not fail the calibration", async () => {
    const input = recorded(["0,0,3600", "3600,0,3600", "7200,0,3600"], 1);
    const { code, stdout } = await size(...input, "--set=load=2");
    expect([code, stdout]).toEqual([0, expect.not.stringContaining("far from")]);
    expect(stdout).toContain("At load=2, the target needs 2 nodes");
  });
});

describe("on nodes of several kinds", () => {
  const partitions = "1xgpu=8,vcore=32,partition=gpu+1xvcore=32,partition=cpu";
  const mixed = (rows: string, nodes: string): string[] => [
    folder.file("mixed.csv", `gpu,vcore,queue,gpu_type\n${rows}`),
    "--columns=submit=0,run=3600,gpu=gpu,vcore=vcore,queue=queue",
    `--nodes=${nodes}`,
  ];
  const target = ["--target=max=10m", "--seeds=1"];

  test.each([
    [
      `${"0,32,a,\n".repeat(16)}1,0,a,\n`,
      "1xgpu=8,vcore=32+2xvcore=128",
      "adds 2 nodes of 128 vcore",
    ],
    [
      `${"0,32,cpu,\n".repeat(3)}8,1,gpu,\n`,
      partitions,
      "adds 2 nodes of 32 vcore in partition cpu",
    ],
    [
      `${"4,0,a,t4\n".repeat(3)}8,0,a,h100\n`,
      "1xgpu=8,model=h100+1xgpu=4,model=t4",
      "adds 2 nodes of 4 gpu (t4)",
    ],
    [
      "0,32,cpu,\n".repeat(4) + "8,1,gpu,\n".repeat(2),
      partitions,
      "adds 1 node of 8 gpu, 32 vcore in partition gpu; adds 3 nodes of 32 vcore in partition cpu",
    ],
  ])(
    "%#: it adds and names those that the waiting jobs need",
    slow,
    async (rows, nodes, change) => {
      const input = mixed(rows, nodes);
      expect(oneLine((await size(...input, ...target)).stdout)).toContain(`The answer ${change}.`);
      const [{ settings }] = await sizings(...input, ...target);
      const { stdout } = await gangerLater("simulate", ...input, `--set=${settings}`, "--json");
      expect(JSON.parse(stdout).total.wait.max).toBe(0);
    },
  );

  test("--node with only cores is a CPU node beside TPUs too", async () => {
    const input = [
      folder.file("tpu.csv", `tpu,vcore\n${"0,32\n".repeat(3)}1,0\n`),
      "--columns=submit=0,run=3600,tpu=tpu,vcore=vcore",
      "--nodes=1xtpu=4,vcore=32+1xvcore=32",
    ];
    expect(await sizings(...input, ...target, "--node=vcore=32")).toMatchObject([
      { nodeChange: "adds 1 node of 32 vcore" },
    ]);
  });

  test.each(["vcore=32", "node-2"])("--node %s is a CPU node", async (node) => {
    const input = mixed("0,32,cpu,\n".repeat(3), partitions);
    expect(await sizings(...input, ...target, `--node=${node}`)).toMatchObject([
      { nodeChange: "adds 2 nodes of 32 vcore in partition cpu" },
    ]);
  });

  test.each([
    ["1xvcore=64", "adds 1 node of 8 gpu, 64 vcore in partition gpu."],
    ["1xgpu=0,vcore=64", "adds 1 node of 64 vcore in partition cpu."],
    [
      "1xnode-2+1xgpu=4",
      "32 vcore in partition cpu; adds 1 node of 4 gpu, 32 vcore in partition gpu.",
    ],
  ])("add-nodes=%s", async (nodes, change) => {
    const input = mixed("0,1,cpu,\n1,1,gpu,\n", partitions);
    const args = [
      "as-is",
      `add-nodes=${nodes}`,
      "--seeds=1",
      "--threads=1",
      "--workload",
      ...input,
    ];
    expect(oneLine((await gangerLater("compare", ...args)).stdout)).toContain(change);
  });

  test("an unknown node is refused", async () => {
    const { code, stderr } = await size(...mixed("0,1,cpu,\n", partitions), ...target, "--node=n9");
    expect([code, stderr]).toEqual([2, expect.stringContaining("such as 2xnode-1")]);
  });
});

test("the page states the target and concludes with the answer", async () => {
  const page = folder.file("answer.html", "");
  await size(...log(twoTeams, 2), "--target=max=1m", "--seeds=1", `--report=${page}`, "--force");
  const [, packed = ""] = /id="data">comparison:([^<]*)</.exec(readFileSync(page, "utf8")) ?? [];
  const { findings } = JSON.parse(String(gunzipSync(Buffer.from(packed, "base64"))));
  expect(findings[0]).toBe("2 nodes now; target: a max wait of at most 1 min.");
  expect(findings.at(-1)).toContain("the target needs 6 nodes");
});

test("compare applies --queues to the settings that name none", async () => {
  const [file = "", ...options] = log(twoTeams, 6);
  const runs = [`--workload=${file}`, ...options, "--seeds=1", "--threads=1", "--json"];
  const settings = ["as-is", "quotas=shared", `--queues=${quotas()}`];
  const { verdict } = JSON.parse((await gangerLater("compare", ...settings, ...runs)).stdout);
  expect(verdict).toContain("falls by 1.0 h (100 %)");
});

test("the verdict and the job table name the quotas that keep new nodes idle", async () => {
  const [file = "", ...options] = log(twoTeams, 2);
  const more = `${quotas()}+add-nodes=4`;
  const runs = [`--workload=${file}`, ...options, "--seeds=1", "--threads=1", "--json"];
  const { verdict } = JSON.parse((await gangerLater("compare", quotas(), more, ...runs)).stdout);
  expect(verdict).toContain(`Under ${more}, 100 % of the wait is due to queue quotas`);
  expect(verdict).toContain(`try ${more}+quotas=scaled.`);
  const csv = folder.file("jobs.csv", "");
  await gangerLater("simulate", file, ...options, `--set=${more}`, `--csv=${csv}`);
  const [titles = [], ...rows] = readFileSync(csv, "utf8")
    .trim()
    .split("\n")
    .map((row) => row.split(","));
  const waits = rows.map((row) => Number(row[titles.indexOf("wait_quota_s")]));
  expect(waits).toEqual([0, 0, 3600, 3600, 7200, 7200]);
});

test("it says so if a smaller cluster meets the target and a larger one misses it", async () => {
  const base = metricsOf(simulate(aWorkload([aJob("a", {})])), []);
  const measure = async (nodes: number): Promise<Metrics[]> => {
    const p95 = nodes === 6 || nodes >= 8 ? 0 : 2 * hour;
    const wait = { mean: p95 / nodes, p50: p95, p95, max: p95 };
    return [{ ...base, wait, delay: wait }];
  };
  const target = { statistic: "p95", limitMs: hour, perQueue: false } as const;
  const sizing = await findSize({ present: 7, least: 1, most: 99, widest: 1, measure }, target, 1);
  const text = renderSizing({ ...sizing, load: 1, settings: "add-nodes=1" }, target, 7).join(" ");
  expect(text).toContain("the target needs 8 nodes");
  expect(text).toContain("not monotonic here: with seed 1, the target is met with 6 nodes");
  expect(text).toContain("but missed with 7.");
});

test.each([
  [[], "needs a --target"],
  [["--target=p99=1h"], "must be mean, p50, p95 or max"],
  [["--target=p95=soon"], "needs a --target"],
  [["--target=p95=1h", "--set=add-nodes=2"], "adds and removes nodes itself"],
  [["--target=p95=1h", "--node=2xgpu=8"], "one type without a count"],
])("%j is refused", async (args, message) => {
  expect(await size(...args)).toMatchObject({ code: 2, stderr: expect.stringContaining(message) });
});

describe("an elastic gang under a quota", () => {
  const scenario = folder.file(
    "elastic.yaml",
    `nodes: [{ name: n, capacity: { gpu: 8 } }]
applications: [{ name: a, queue: root.vision, members: 16, minMember: 2, size: { gpu: 1 }, runTime: 1h }]`,
  );
  const sized = async (...more: string[]) =>
    (await size(scenario, `--queues=${quotas()}`, "--target=max=1m", "--seeds=1", ...more)).stdout;

  test("is delayed by its surplus members, and not by evictions", async () => {
    const stdout = await sized();
    expect(stdout).toMatch(/^ +1 .* missed +surplus members or interruptions$/m);
    expect(oneLine(stdout)).toContain("Try --set quotas=scaled");
  });

  test("meets the target once the quota grows with the cluster", async () => {
    expect(await sized("--set=quotas=scaled")).toContain("the target needs 2 nodes");
  });
});
