import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type OpenBrowser, openBrowser } from "../../browser/open-browser.js";
import { create } from "../bed/apply.js";
import { end } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { annotated, container, inPodGroup, inQueue, podGroup, pods } from "../support/objects.js";
import { chart, freeAddress, helm } from "./chart.js";

const program = join(import.meta.dirname, "../../../dist/cli/main.js");

/** Each of four nodes has one core, and so takes one pod. */
const queuesWith = (blue: number) => `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        properties: { preemption.delay: 1s, fairshare.halflife: 7d }
        queues:
          - name: blue
            resources: { guaranteed: { vcore: ${blue} } }
            properties: { fairshare.weight: "1" }
          - { name: red, resources: { guaranteed: { vcore: ${4 - blue} } } }
`;

let bed: Bed;
let browser: OpenBrowser;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
  browser = await openBrowser();
  await bed.addNodes(4, { cpu: 1 });
});
afterAll(async () => {
  await browser?.close();
  await bed?.stop();
});

/** The output of a command that must succeed. */
const ganger = (...args) =>
  execFileSync(process.execPath, [program, ...args], { encoding: "utf8" });
const podsPath = "/api/v1/namespaces/default/pods";
const logOf = (name: string) => readFileSync(join(bed.folder, `${name}.log`), "utf8");

/** Runs a replica with the arguments and the service account of the installed Deployment. */
async function startReplica(name: string) {
  const { spec } = (await bed.api.get("/apis/apps/v1/namespaces/batch/deployments/ganger")).spec
    .template;
  const kubeconfig = await bed.kubeconfigOf("batch", spec.serviceAccountName);
  const [metrics, status] = [await freeAddress(), await freeAddress()];
  // A pod has addresses and a file system of its own, and its account names its namespace.
  const args = spec.containers[0].args.map((arg) =>
    arg.replace("0.0.0.0:9180", metrics).replace("/var/lib/ganger", join(bed.folder, "recording")),
  );
  const local = [`--kubeconfig=${kubeconfig}`, "--namespace=batch", `--status-listen=${status}`];
  const command = [`POD_NAME=${name}`, process.execPath, program, ...args, ...local];
  return { child: bed.start(name, "/usr/bin/env", command), metrics, status };
}

async function startPrometheus(target: string) {
  const [address, file] = [await freeAddress(), join(bed.folder, "prometheus.json")];
  const config = {
    global: { scrape_interval: "1s", evaluation_interval: "1s" },
    rule_files: [join(chart, "files/alerts.yaml")],
    scrape_configs: [{ job_name: "ganger", static_configs: [{ targets: [target] }] }],
  };
  writeFileSync(file, JSON.stringify(config));
  const storage = `--storage.tsdb.path=${join(bed.folder, "prometheus")}`;
  bed.start("prometheus", "/usr/bin/env", [
    "prometheus",
    `--config.file=${file}`,
    storage,
    `--web.listen-address=${address}`,
  ]);
  return async (path: string) => {
    const { status, data, error } = await (await fetch(`http://${address}/api/v1/${path}`)).json();
    expect([path, status, error]).toEqual([path, "success", undefined]);
    return data;
  };
}

async function submit(name: string, queue: string, size: number): Promise<void> {
  const whole = annotated({ "ganger/disruption": "gang" });
  const members = pods(name, size, inPodGroup(name), inQueue(queue), container(0), whole);
  await create(bed, podGroup(name, size), ...members);
}

/** Every alert and dashboard query is valid, and every metric that they use exists. */
async function checkQueries(prometheus): Promise<void> {
  const { panels } = JSON.parse(readFileSync(join(chart, "files/dashboard.json"), "utf8"));
  const queries = panels.flatMap(({ targets }) =>
    targets.map(({ expr }) => expr.replace("$resource", "vcore")),
  );
  const query = async (expr) =>
    (await prometheus(`query?query=${encodeURIComponent(expr)}`)).result;
  const { rules } = (await prometheus("rules")).groups[0];
  expect(rules.map(({ health }) => health)).toEqual(Array(10).fill("ok"));
  const described = Object.keys(await prometheus("metadata"));
  for (const expr of [...queries, ...rules.map((rule) => rule.query)]) {
    for (const name of expr.match(/(ganger|yunikorn)_\w+/g))
      expect(described).toContain(name.replace(/_(bucket|sum|count)$/, ""));
    // No request has failed, and no job waits within its guarantee any more.
    const hasData = queries.includes(expr) && !/api_errors|longest_wait/.test(expr);
    expect([expr, (await query(expr)).length > 0]).toEqual([expr, hasData || expect.any(Boolean)]);
  }
  expect(await query("sum(ganger_preemptions_total)")).toMatchObject([
    { value: [expect.anything(), "2"] },
  ]);
}

test("an administrator installs ganger, sees a preemption, and replays it", async () => {
  await helm(
    bed,
    "install",
    { queues: queuesWith(2), record: { enabled: true } },
    "--create-namespace",
  );
  const leader = await startReplica("first");
  await until(async () => expect(logOf("first")).toContain("is the leader"));
  const standby = await startReplica("second");
  const prometheus = await startPrometheus(leader.metrics);

  for (const name of ["red-old", "red-new"]) {
    await submit(name, "red", 2);
    await until(async () =>
      expect(logOf("first")).toMatch(
        new RegExp(`gang-started application=\\S+${name} queue=root.red pods=2`),
      ),
    );
  }
  await submit("blue-train", "blue", 2);
  await until(async () => expect(logOf("first")).toMatch(/gang-started application=\S+blue-train/));
  expect(logOf("first")).toMatch(
    /event=preempted application=\S+red-\w+ .* preemptor=\S+blue-train .* rule=guarantee/,
  );
  await submit("blue-tune", "blue", 2);

  const { page, complaints, requests } = await browser.openFile(`http://${leader.status}/`);
  const textOf = async (selector) =>
    (await page.locator(`${selector} :is(td, th)`).allTextContents()).join(" ");
  const reason = "the cluster has insufficient headroom for the whole gang: 4 of 4 vcore in use";
  await until(async () => {
    await page.reload();
    expect(await textOf("#waiting")).toContain(reason);
  });
  expect(await textOf("#waiting")).toContain("blue-tune");
  expect(await textOf("#running")).toContain("blue-train");
  expect(await textOf("#preemptions")).toMatch(/red-.*blue-train.*guarantee: its queue is below/s);
  expect(await textOf("#queues")).toMatch(/blue\s+vcore\s+2\s+2\s+2\s/);
  expect([complaints, new Set(requests).size]).toEqual([[], 1]);
  if (process.env.SCREENSHOT)
    await page.screenshot({ path: process.env.SCREENSHOT, fullPage: true });
  await until(async () => expect((await fetch(`http://${standby.status}/`)).status).toBe(503));
  await until(() => checkQueries(prometheus));

  const incident = new Date().toISOString();
  await end(leader.child, "SIGKILL");
  await until(
    async () => expect(await (await fetch(`http://${standby.status}/`)).text()).toContain(reason),
    60_000,
  );
  const { alerts } = await prometheus("alerts");
  expect(alerts.map(({ labels }) => labels.alertname)).toEqual(["GangerHasNoLeader"]);

  await bed.api.delete(`${podsPath}?labelSelector=queue%3Droot.red&gracePeriodSeconds=0`);
  await until(async () => expect(logOf("second")).toMatch(/gang-started application=\S+blue-tune/));
  await end(standby.child, "SIGTERM");
  const history = await bed.api.get("/api/v1/namespaces/batch/configmaps/ganger-history");
  expect([Object.keys(history.binaryData), logOf("second").includes("ganger-history")]).toEqual([
    ["ganger"],
    false,
  ]);
  const recording = join(bed.folder, "recording");
  expect(ganger("explain", "blue-tune", "--state", recording, "--at", incident)).toContain(reason);
  expect(ganger("explain", "blue-tune", "--state", recording)).not.toContain(reason);
  expect(ganger("replay", recording, "--json")).toContain('"difference": null');

  const larger = join(bed.folder, "larger.yaml");
  writeFileSync(larger, queuesWith(4));
  const compare = [
    "compare",
    "as-is",
    `queues=${larger}`,
    "--workload",
    recording,
    "--exact",
    "--seeds=1",
  ];
  const { settings } = JSON.parse(ganger(...compare, "--json"));
  const [before, after] = settings.map(
    ({ queues }) => queues.find(({ queue }) => queue === "root.blue").wait.mean.mean,
  );
  expect(after).toBeLessThan(before / 2);
});
