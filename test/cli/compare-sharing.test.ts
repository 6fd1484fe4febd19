import { readFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { shareQuotas } from "../../src/sim/edits/share-quotas.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const minute = 60_000;

/** Teams with a quota of one node each. `busy` has work for all nodes, at a high priority. */
function teams(others: readonly string[], delay: string, count = others.length + 1): string {
  const queues = ["busy", ...others].map((name) => ({ name, resources: { max: { gpu: 8 } } }));
  const root = { name: "root", submitacl: "*", properties: { "preemption.delay": delay }, queues };
  const scenario = {
    settings: { profile: "batch", confirmDelay: "0s" },
    queues: { partitions: [{ name: "default", queues: [root] }] },
    nodes: [{ name: "n", count, capacity: { gpu: 8 } }],
    defaults: { size: { gpu: 8 }, gang: false },
    applications: [
      { name: "busy", queue: "root.busy", count, members: 1, runTime: "10h", priority: 100 },
      ...others.map((name) => ({
        name,
        queue: `root.${name}`,
        members: 1,
        at: "2h",
        runTime: "1h",
      })),
    ],
  };
  return folder.file("teams.yaml", JSON.stringify(scenario));
}

function compare(workload: string, ...more: string[]) {
  return gangerLater(
    "compare",
    "as-is",
    ...more,
    "--workload",
    workload,
    "--seeds=3",
    "--threads=1",
    "--json",
  );
}

test("the verdict names every team that sharing delays", slow, async () => {
  const { verdict, winner } = JSON.parse(
    (await compare(teams([..."abcd"], "20m"), "quotas=shared")).stdout,
  );
  const line = /^Worse off under quotas=shared: .*/m.exec(verdict)?.[0];
  expect(line?.match(/\w+(?= \(0 s to 20 min\))/g)?.sort()).toEqual([..."abcd"]);
  expect(winner).toBeNull();
});

test("sharing is judged by delay, which checkpoints shorten", slow, async () => {
  const { stdout } = await compare(
    teams(["a"], "30s"),
    "quotas=shared",
    "quotas=shared+checkpoint=45m",
  );
  const { verdict, settings } = JSON.parse(stdout);
  // One of two jobs is evicted after 120.5 minutes and waits for 60. Checkpoints keep 90.
  for (const [index, delay] of [
    [1, 180.5],
    [2, 90.5],
  ] as const) {
    expect(settings[index].runs[0].queues[1]).toMatchObject({
      wait: { max: 0 },
      delay: { max: delay * minute },
      evictions: 1,
    });
  }
  expect(verdict).toContain("Delays are shorter for queue root.busy (5.0 h to 1.5 h)");
  expect(verdict).toContain("No queue is worse off under quotas=shared.");
  expect(verdict).toMatch(/Shortest delays: quotas=shared\+checkpoint=45m.$/);
});

test("saved results give the same comparison, also as a page", slow, async () => {
  const [workload, results, page] = [
    teams(["a"], "30s"),
    join(folder.path, "out"),
    join(folder.path, "page.html"),
  ];
  for (const set of ["as-is", "quotas=shared"]) {
    for (const seed of "123")
      ganger(
        "simulate",
        workload,
        "--set",
        set,
        "--seed",
        seed,
        "--out",
        join(results, `${set}${seed}.json`),
      );
  }
  const direct = await compare(workload, "quotas=shared", "--report", page);
  const html = readFileSync(page, "utf8");
  expect(html).toContain('id="data">comparison:');
  expect(await gangerLater("compare", "--from", results, "--json", "--report", page)).toEqual(
    direct,
  );
  expect(dataIn(readFileSync(page, "utf8"))).toEqual(dataIn(html));
});

test("the page replaces neither an input nor the job table", async () => {
  const [workload, path] = [teams(["a"], "30s"), join(folder.path, "both")];
  for (const outputs of [[workload], [path, "--csv", path]]) {
    expect(await compare(workload, "sort=due", "--report", ...outputs)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("would overwrite"),
    });
  }
});

test("quotas that exceed the cluster give a warning", () => {
  expect(ganger("simulate", teams(["a"], "30s", 1), "--set=quotas=shared").stderr).toContain(
    "the guarantees add up to 16 gpu but the cluster has 8",
  );
});

test("sharing keeps guarantees and forbidden resources, and covers dynamic queues", () => {
  const template = { max: { gpu: 2 }, guaranteed: null, properties: {}, maxApplications: 0 };
  const queues = [{ name: "a", max: { gpu: 0, vcore: 8, memory: 9 }, guaranteed: { vcore: 4 } }];
  const shared = shareQuotas({
    partitions: [{ name: "default", root: { name: "root", template, queues } }],
  });
  const root = shared?.partitions[0]?.root;
  expect(root?.template).toMatchObject({ max: null, guaranteed: { gpu: 2 } });
  expect(root?.queues?.map(({ max, guaranteed }) => [max, guaranteed])).toEqual([
    [{ gpu: 0 }, { vcore: 4, memory: 9 }],
  ]);
});

test("quotas that exceed their parent's give a warning", () => {
  const scenario = JSON.parse(readFileSync(teams(["a"], "30s", 3), "utf8"));
  const quota = (name: string) => ({ name, resources: { max: { gpu: 8 } } });
  scenario.queues.partitions[0].queues[0].queues.push({
    ...quota("org"),
    queues: [quota("x"), quota("y")],
  });
  const file = folder.file("nested.yaml", JSON.stringify(scenario));
  expect(ganger("simulate", file, "--set=quotas=shared").stderr).toContain(
    "add up to 16 gpu but their parent root.org has 8",
  );
});

test("results without delays cannot show that no queue is worse off", async () => {
  const results = join(import.meta.dirname, "../compatibility/releases/2f7e9ef/results");
  const { stdout } = await gangerLater("compare", "--from", results);
  expect(stdout).toContain("Repeat those runs to compare delays");
  expect(stdout).not.toContain("No queue is worse off");
});

/** The data of a comparison page, without the command that wrote it. */
function dataIn(html: string): object {
  const [, packed = ""] = /id="data">comparison:([^<]*)</.exec(html) ?? [];
  return { ...JSON.parse(String(gunzipSync(Buffer.from(packed, "base64")))), origin: null };
}
