import { afterAll, beforeAll, expect, test } from "vitest";
import { compareRuns, Recorder, resultOf, Sampler, writeReport } from "../../src/report/index.js";
import { writeComparison } from "../../src/report/page/write-report.js";
import { readScenario, simulate } from "../../src/sim/index.js";
import { logSettings } from "../../src/sim/logs/workload-of-log.js";
import { aJob, aRun } from "../report/a-run.js";
import { aSacct, cpuBacklog, mixedNodes, oneAtATime } from "../sim/logs/a-sacct.js";
import { readLog } from "../sim/logs/read-log.js";
import { minutes } from "../sim/run/a-workload.js";
import { type OpenBrowser, type OpenPage, openBrowser } from "./open-browser.js";
import { pageTemplate } from "./page-template.js";

let browser: OpenBrowser;
let template: string;

beforeAll(async () => {
  template = await pageTemplate();
  browser = await openBrowser();
});

afterAll(() => browser?.close());

async function open(html: string): Promise<OpenPage["page"]> {
  const { page, complaints, requests } = await browser.open({ "index.html": html });
  await page.waitForSelector("#main:not([hidden])");
  expect(complaints).toEqual([]);
  expect(requests.filter((url) => !url.startsWith("data:"))).toHaveLength(1);
  return page;
}

async function reportOf(log: string, nodes: string) {
  const workload = { ...readLog(log, "", nodes), resource: "vcore" };
  const [recorder, sampler] = [new Recorder(workload), new Sampler(workload)];
  const { onCall, onStay } = recorder;
  const run = simulate(workload, logSettings, {
    onCall,
    onStay,
    onProgress: (at) => sampler.onProgress(at),
  });
  const { samples } = sampler;
  return { run, samples, page: await open(writeReport(run, recorder, samples, template)) };
}

test("a comparison shows its verdict, intervals and the change of each queue", async () => {
  const markup = "<img src=x></script>";
  const job = (queue: string, delay: number) =>
    aJob(queue, { queue, delayMs: minutes(delay), endedAt: minutes(500), evictions: 1 });
  const results = [1, 2, 3].flatMap((seed) => [
    resultOf("as-is", aRun([job("a", 50), job(markup, 10)], { seed }), []),
    resultOf("shared", aRun([job("a", 10), job(markup, 28 + seed)], { seed }), []),
  ]);
  const page = await open(writeComparison(compareRuns(results), [markup], { template }));
  expect(await page.getByLabel("verdict").textContent()).toContain(
    `Worse off under shared: queue ${markup} (10 min to 30 min)`,
  );
  expect(await page.locator("img").count()).toBe(0);
  const rows = page.getByLabel("from as-is to shared", { exact: true }).locator("tbody tr");
  expect((await rows.nth(1).locator("td").allTextContents()).slice(0, 4)).toEqual([
    "10 min",
    "30 min",
    "+20 min",
    "± 2 min",
  ]);
  const loss = await rows.nth(1).locator(".loss").boundingBox();
  const gain = await rows.nth(2).locator(".gain").boundingBox();
  expect(Number(gain?.width) / Number(loss?.width)).toBeCloseTo(2, 1);
  expect(Number(gain?.x) + Number(gain?.width)).toBeCloseTo(Number(loss?.x), 0);
  expect(await page.getByLabel("interruptions under shared").textContent()).toContain("evictions");
  await page.setViewportSize({ width: 375, height: 700 });
  expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(375);
  for (const cell of await rows.nth(1).locator("td").all()) {
    const box = await cell.boundingBox();
    expect(Number(box?.x) + Number(box?.width)).toBeLessThan(375);
  }
});

test("both pages start with a failed calibration", async () => {
  const { page, run } = await reportOf(oneAtATime, "4xvcore=8");
  const comparison = compareRuns(["as-is", "other"].map((name) => resultOf(name, run, [])));
  for (const each of [page, await open(writeComparison(comparison, [], { template }))]) {
    expect(await each.textContent("header [role=alert]")).toMatch(
      /far from the recorded.*per-user/,
    );
  }
  expect(await page.textContent("#job-table .head")).toContain("recorded wait");
  const cells = await page
    .locator("#job-table .rows .row")
    .nth(1)
    .locator("th, td")
    .allTextContents();
  expect(
    await page.evaluate(
      "[...document.querySelectorAll('.rows')].some((e) => e.scrollWidth > e.clientWidth)",
    ),
  ).toBe(false);
  expect(cells.slice(0, 3)).toEqual(["101", "0 s", "2h"]);
});

test("a report shows the reader's warnings", async () => {
  const { page } = await reportOf(cpuBacklog, "6xvcore=16");
  expect(await page.textContent("header .warnings")).toContain("requests for gpu are ignored");
});

test("a full partition is named, and bounds its fair share", async () => {
  const { page, samples } = await reportOf(cpuBacklog, mixedNodes);
  expect(await page.textContent("#obstacles")).toContain("partition full");
  expect(await page.textContent("#queues")).toContain("partition capacity");
  expect(await page.textContent("#cluster")).toContain("cpu100 % of its vcore");
  await page.locator("#waits select").selectOption("size");
  expect(await page.textContent("#waits")).toContain("up to 8 vcore");
  expect(samples[0]?.queues.get("root.cpu")?.entitled).toBe(32_000);
});

/** A comparison of one job, which waits these minutes for its quota under each setting. */
function comparisonOf(waits: Readonly<Record<string, number>>, command = "") {
  const none = { userLimit: 0, clusterFull: 0, fragmentation: 0, reserved: 0, other: 0 };
  const results = Object.entries(waits).map(([name, wait]) => {
    const quota = minutes(wait);
    const times = { startedAt: quota, endedAt: minutes(500), waitSplit: { ...none, quota } };
    return resultOf(name, aRun([aJob("a", times)]), []);
  });
  const origin = { input: "<b>jobs</b>.csv", command };
  return open(writeComparison(compareRuns(results), [], { origin, template }));
}

async function widthsOf(page: OpenPage["page"], selector: string): Promise<number[]> {
  const bars = await page.locator(selector).all();
  const boxes = await Promise.all(bars.map((bar) => bar.boundingBox()));
  return boxes.map((box) => Math.round((10 * Number(box?.width)) / Number(boxes[0]?.width)) / 10);
}

test("settings that differ in node count form a curve, and share one scale", async () => {
  const page = await comparisonOf({ "as-is": 50, "add-nodes=4": 10, "add-nodes=1": 40 });
  const overview = page.getByLabel("wait of all jobs");
  expect(await overview.locator("canvas").count()).toBe(1);
  expect(await overview.locator("tbody tr").nth(1).locator("td").allTextContents()).toEqual([
    "2",
    ...Array(3).fill("40 min"),
  ]);
  expect(await widthsOf(page, "[aria-label^=from] .gain")).toEqual([1, 0.3]);
  expect(await widthsOf(page, ".split :first-child")).toEqual([1, 0.2, 0.8]);
  await page.setViewportSize({ width: 375, height: 700 });
  await expect.poll(() => page.evaluate("document.documentElement.scrollWidth")).toBe(375);
});

test("other settings get bars, and the input and command are shown as text", async () => {
  const command = "npx ganger compare --workload '<img src=x>'";
  const page = await comparisonOf({ "as-is": 50, "sort=due": 25 }, command);
  expect(await widthsOf(page, ".bars :last-child")).toEqual([1, 0.5]);
  expect(await page.textContent("h1")).toBe("<b>jobs</b>.csv: a workload");
  expect(await page.textContent(".command")).toBe(command);
});

test("a report opens on the export window, with both wait curves and the causes", async () => {
  const pairs = [0, 1, 2, 3].flatMap((index) => [
    { submit: 20_000 * index, run: 7200 },
    { submit: 20_000 * index + 3600, wait: 3600, run: 600 },
  ]);
  const held = { submit: -86_400 * 30, wait: 86_400 * 30 - 3600, run: 60 };
  const { page, samples } = await reportOf(aSacct([held, ...pairs]), "1xvcore=8");
  expect(await page.textContent("#toolbar output")).toMatch(/^19h \d+m of 30d/);
  expect(samples.filter(({ waiting }) => waiting.size > 0)).toHaveLength(4);
  expect(await page.locator("#waits tbody tr").allTextContents()).toEqual([
    "simulated30m0 s1h1h8100 %",
    "recorded in the log30m0 s1h1h8100 %",
  ]);
  expect(await page.textContent("#causes tbody")).toBe("all4h–––100 %–––");
  expect(await page.textContent("#obstacles .legend")).toBe("too little free for the job");
  expect(await page.locator("#job-table .rows .row").nth(2).textContent()).toContain(
    "too little free for it 1h",
  );
});

test("the report shows the delay of a gang whose surplus members start late", async () => {
  const read = readScenario(`
    nodes: [{ name: n, capacity: { gpu: 8 } }]
    applications: [{ name: a, members: 16, minMember: 2, size: { gpu: 1 }, runTime: 1h }]`);
  const recorder = new Recorder(read.workload);
  const { onCall, onStay } = recorder;
  const run = simulate(read, {}, { onCall, onStay });
  const page = await open(writeReport(run, recorder, [], template));
  expect(await page.getByText("mean delay").count()).toBe(2);
  expect(await page.getByRole("columnheader", { name: /^delay/ }).count()).toBe(1);
});
