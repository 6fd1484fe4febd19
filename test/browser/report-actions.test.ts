import type { Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { advance, createState, type Request } from "../../src/index.js";
import { compareRuns, Follower, Recorder, resultOf, writeReport } from "../../src/report/index.js";
import { writeComparison } from "../../src/report/page/write-report.js";
import { readScenario, simulate } from "../../src/sim/index.js";
import { startOf } from "../../src/sim/run/simulate.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { type OpenBrowser, type OpenPage, openBrowser } from "./open-browser.js";
import { pageTemplate } from "./page-template.js";

/** "wide" gets the first and the last node, and "small" one lane of a node in the middle. */
const large = `
nodes: [{ name: gpu, count: 600, capacity: { gpu: 8 } }]
defaults: { size: { gpu: 8 }, runTime: 2h }
applications:
  - { name: head, members: 1, runTime: 10m }
  - { name: early, count: 299, members: 1, at: 1m }
  - { name: small, members: 1, at: 2m, size: { gpu: 1 } }
  - { name: late, count: 298, members: 1, at: 3m }
  - { name: wide, members: 2, at: 20m, runTime: 1h }`;

const sweep = "llama-finetune-hyperparameter-sweep-run";
const leaves = [1, 2, 3, 4, 5, 6, 7, 8].map((i) => `computer-vision-foundation-models-${i}`);

/** The queue "slow" uses least and waits longest, and no job of "tiny" starts. */
const longNames = `
nodes: [{ name: dgx-h100-eu-west-1a-production-pool, count: 8, capacity: { gpu: 8 } }]
defaults: { size: { gpu: 8 }, runTime: 1h, user: a-user-with-a-rather-long-name }
applications:
${leaves.map((name, i) => `  - { name: ${sweep}-${i}, count: 9, members: 1, queue: root.${name} }`).join("\n")}
  - { name: slow, count: 2, members: 1, queue: root.slow, runTime: 10h, size: { gpu: 1 } }
  - { name: stuck, members: 1, queue: root.tiny }
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
${leaves.map((name) => `            - { name: ${name} }`).join("\n")}
            - { name: slow, resources: { max: { gpu: 1 } } }
            - { name: tiny, resources: { max: { gpu: 2 } } }`;

let browser: OpenBrowser;
let template: string;
let opened: OpenPage;
let page: Page;

beforeAll(async () => {
  template = await pageTemplate();
  browser = await openBrowser();
});

afterAll(() => browser?.close());

afterEach(async () => {
  await page.close();
  expect(opened.complaints).toEqual([]);
});

async function open(html: string, width = 1280): Promise<void> {
  opened = await browser.open({ "index.html": html });
  page = opened.page;
  await page.setViewportSize({ width, height: 800 });
  await page.waitForSelector("#main:not([hidden])");
}

function reportOf(scenario: string): string {
  const read = readScenario(scenario);
  const recorder = new Recorder(read.workload);
  return writeReport(simulate(read, {}, recorder), recorder, [], template);
}

const poll = <Value>(read: () => Promise<Value>) => expect.poll(read, { timeout: 20_000 });
const shown = () => page.textContent("#toolbar output");
const plot = () => page.locator("#nodes .u-over");
const focused = () => page.evaluate(() => document.activeElement?.textContent);

async function zoomIn(): Promise<void> {
  await plot().hover();
  await page.keyboard.down("Control");
  for (let i = 0; i < 4; i++) await page.mouse.wheel(0, -120);
  await page.keyboard.up("Control");
  await poll(shown).toContain("on 181 of 600 nodes");
}

async function search(noun: string, text: string, count: string): Promise<void> {
  await page.getByLabel(`Find a ${noun}`).fill(text);
  await poll(() => page.textContent(`#${noun}-table output`)).toContain(count);
}

/** The cells of the first row of jobs, by title. */
async function firstJob(): Promise<Record<string, string>> {
  const titles = await page.locator("#job-table .head th").allTextContents();
  const cells = await page.locator("#job-table .row:first-child > *").allTextContents();
  return Object.fromEntries(titles.map((title, i) => [title, cells[i]]));
}

test.each([
  ["Whole run", () => page.getByRole("button", { name: "Whole run" }).click()],
  ["a double click on a bar", () => plot().dblclick({ delay: 50 })],
  ["a double click on another chart", () => page.dblclick("#cluster .u-over")],
])("%s shows the whole run on all nodes", async (_, reset) => {
  await open(reportOf(large));
  const picture = async () => {
    await plot().scrollIntoViewIfNeeded();
    await page.mouse.move(0, 0);
    return page.locator("#nodes canvas").evaluate((canvas) => canvas.toDataURL());
  };
  const before = await picture();
  await zoomIn();
  await reset();
  await poll(shown).toMatch(/^The whole run/);
  // Longer than a single click waits for a second one.
  await page.waitForTimeout(600);
  expect(await page.locator(".picked").count()).toBe(0);
  await poll(async () => (await picture()) === before).toBe(true);
});

test("a job's nodes and start are in the table, and a click shows all its bars", async () => {
  await open(reportOf(large));
  await zoomIn();
  await search("job", "wide", "1 job of");
  expect(await firstJob()).toMatchObject({ started: "20m", nodes: "gpu-[001, 600]" });
  await page.click("#job-table .link");
  await poll(shown).not.toContain("nodes");
  const { x, y, width, height } = await plot().boundingBox();
  await page.mouse.move(x + width / 2, y + height - 3);
  expect(await page.textContent(".tip")).toMatch(/^wide.* on gpu-600/);

  await search("job", "small", "1 job of");
  await poll(firstJob).toMatchObject({ job: "small", started: "2m", nodes: "gpu-301" });
  await page.click("#job-table .link");
  await poll(shown).toContain("on 25 of 600 nodes");
  expect(await page.textContent("#nodes [role=status]")).toMatch(
    /^small.* on gpu-301, 2m to 2h 2m/,
  );
});

test("each job without GPUs has a bar of its own, beside those of GPU jobs", async () => {
  await open(
    reportOf(`
nodes: [{ name: gpu, count: 2, capacity: { gpu: 4, vcore: 32 } }, { name: cpu, capacity: { vcore: 16 } }]
applications:
  - { name: prep, count: 12, every: 1m, members: 1, runTime: 30m, size: { vcore: 4 } }
  - { name: train, members: 2, at: 12m, runTime: 2h, size: { gpu: 4, vcore: 4 } }`),
  );
  await plot().scrollIntoViewIfNeeded();
  const { x, y, width, height } = await plot().boundingBox();
  const namesAt = async (minutes: number) => {
    const names = new Set<string>();
    for (let line = 1; line < height; line++) {
      await page.mouse.move(x + (minutes / 154) * width, y + line);
      for (const text of await page.locator(".tip:visible > :first-child").allTextContents())
        names.add(text);
    }
    return [...names].sort();
  };
  expect(await namesAt(20)).toHaveLength(12);
  expect(await namesAt(38.5)).toEqual(["prep-10", "prep-11", "prep-12", "train"]);
});

test.each([390, 1280, 1920])("at %d px, no text is cut, and names stay in view", async (width) => {
  await open(reportOf(longNames), width);
  await poll(() => page.evaluate("document.documentElement.scrollWidth")).toBe(width);
  await search("job", "stuck", "1 job of");
  expect((await firstJob())["outcome"]).toContain("members that were never placed: 1 of 1");
  expect(await page.locator("#job-table .link").count()).toBe(0);
  await search("job", sweep, "72 jobs of");
  const faults = await page.locator(".wide").evaluateAll((boxes) =>
    boxes.flatMap((box) => {
      box.scrollLeft = box.scrollWidth;
      const { left, width } = box.getBoundingClientRect();
      const isCut = (cell: Element) => cell.scrollWidth > cell.clientWidth + 1;
      const isLost = (cell: Element) => {
        const own = cell.getBoundingClientRect();
        return Math.abs(own.left - left) > 1 || (box.scrollLeft > 0 && own.width > width / 2);
      };
      return [
        ...[...box.querySelectorAll("th, td, button")].filter(isCut),
        ...[...box.querySelectorAll("tbody th")].filter(isLost),
        ...(innerWidth === 1920 && box.scrollLeft > 0 ? [box] : []),
      ].map(({ textContent }) => textContent);
    }),
  );
  expect(faults).toEqual([]);
  expect((await firstJob())["job"]).toBe(`${sweep}-0-1`);
});

test("at 390 px, the bars of a comparison are whole", async () => {
  const read = readScenario(longNames);
  const names = ["as-is", "add-nodes=2+sort=due+quotas=shared"];
  const results = names.map((name) => resultOf(name, simulate(read), []));
  await open(writeComparison(compareRuns(results), [], { template }), 390);
  const beyond = await page
    .locator(".bars, .split, .change")
    .evaluateAll((bars) =>
      bars.map(
        (bar) =>
          bar.getBoundingClientRect().right - bar.closest(".wide").getBoundingClientRect().right,
      ),
    );
  expect(beyond.length).toBeGreaterThan(4);
  expect(Math.max(...beyond)).toBeLessThanOrEqual(0);
});

test("waits by queue start with the longest, and have a dash where no job started", async () => {
  await open(reportOf(longNames));
  await page.locator("#waits select").selectOption("queue");
  const rows = await page.locator("#waits tbody tr").allTextContents();
  expect(rows).toHaveLength(10);
  expect(rows.find((text) => text.startsWith("slow"))).toMatch(/1\dh.*2100 %$/);
  expect(rows.at(-1)).toBe("tiny––––10 %");
  const medians = await page.locator("#waits tbody td:nth-child(3)").allTextContents();
  const hours = medians.map((text) => Number(/(\d+)h/.exec(text)?.[1] ?? 0));
  expect(hours).toEqual([...hours].sort((a, b) => b - a));
});

test("a search finds a queue by its path, and ends when a bar's job is not among its results", async () => {
  await open(reportOf(longNames));
  await search("queue", "root.slow", "1 queue of");
  await search("job", "stuck", "1 job of");
  await plot().click({ position: { x: 20, y: 10 } });
  await poll(() => page.textContent("#job-table output")).toBe("75 jobs");
  expect(await page.getByLabel("Find a job").inputValue()).toBe("");
  expect(await focused()).toBe(await page.textContent(".picked th"));
});

test("Tab goes through all jobs in both directions, and the focus follows the view", async () => {
  await open(reportOf(large));
  await page.locator("#job-table .link").first().focus();
  const walk = async (key: string) => {
    for (let i = 0; i < 70; i++) {
      await page.keyboard.press(key);
      await page.evaluate(() => new Promise(requestAnimationFrame));
    }
  };
  await walk("Tab");
  expect(await focused()).toBe("early-070");
  await page.keyboard.press("Enter");
  expect(await page.locator("#nodes .chart:focus").count()).toBe(1);
  await page.keyboard.press("ArrowDown");
  await page.keyboard.press("Enter");
  expect(await focused()).toBe("early-071");
  await walk("Shift+Tab");
  expect(await focused()).toBe("early-001");
});

test("the wheel scrolls the page, also over a zoomed chart", async () => {
  await open(reportOf(large));
  await zoomIn();
  const [before, top] = [await shown(), await page.evaluate("scrollY")];
  await page.mouse.wheel(0, 100);
  await poll(() => page.evaluate("scrollY")).toBeGreaterThan(top);
  expect(await shown()).toBe(before);
});

test("a job that never starts does not extend a recorded run", async () => {
  const read = readScenario(longNames);
  let state = startOf(read, {});
  const follower = new Follower(state, "gpu", 0);
  const onCall = (now: number, requests: readonly Request[]) => {
    const next = advance(state, { requests, events: true }, now);
    follower.hear({ requests }, next);
    state = next.state;
  };
  simulate(read, {}, { onCall });
  onCall(30 * 86_400_000, []);
  const figures = async (html: string) => {
    await open(html);
    return page.locator(".figures > div", { hasText: "makespan" }).locator("strong").innerText();
  };
  const recorded = writeReport(follower.record("trace", null), follower.recorder, [], template);
  expect(await figures(recorded)).toEqual(await figures(reportOf(longNames)));
});

/** Records the calls of a scheduler with one queue, and opens their report. */
function aRecording() {
  let state = createState({ config: aConfig("root.a") });
  const follower = new Follower(state, "gpu", 0);
  const call = (minutes: number, ...requests: Request[]) => {
    const next = advance(state, { requests, events: true }, minutes * 60_000);
    follower.hear({ requests }, next);
    state = next.state;
  };
  const openReport = () =>
    open(writeReport(follower.record("night", null), follower.recorder, [], template));
  return { call, openReport };
}

test("a recording shows a wait so far, and run times beside an interrupted job", async () => {
  const { call, openReport } = aRecording();
  const submit = (id) => [anApplication(id), anAsk(id, "0", "gpu=1")];
  const release = { kind: "releaseAllocation", terminationType: "STOPPED_BY_RM" } as const;
  call(0, aNode("n1", "gpu=1"), ...["broken", "busy", "patient"].flatMap(submit));
  call(10, { ...release, applicationID: "broken", allocationKey: "0", succeeded: false });
  call(45);
  await openReport();
  const row = async (job) =>
    (await page.locator("#job-table .row", { hasText: job }).innerText()).split(/\s+/).join(" ");
  await page.locator("#job-table").scrollIntoViewIfNeeded();
  expect(await row("busy")).toMatch(/ running .* n1 35m /);
  expect(await row("patient")).toMatch(/^patient 45m 1 too little free for it 45m waiting /);
  expect(await page.innerText(".figures")).toMatch(/1 still waiting.*longest wait 45m/s);
});

test("the run time of a recorded job leaves out its later waits, and counts its members once", async () => {
  const { call, openReport } = aRecording();
  const ask = (key) => anAsk("flaky", key, "gpu=1");
  const fail = (allocationKey): Request => ({
    kind: "releaseAllocation",
    terminationType: "STOPPED_BY_RM",
    applicationID: "flaky",
    allocationKey,
    succeeded: false,
  });
  call(0, aNode("n1", "gpu=2"), anApplication("flaky"), ask("0"), ask("1"));
  call(1, fail("0"));
  call(2, anAsk("flaky", "2", "gpu=3"), fail("1"));
  call(600, aNode("n2", "gpu=3"));
  call(605);
  await openReport();
  await page.locator("#job-table").scrollIntoViewIfNeeded();
  expect(await page.locator("#job-table .row", { hasText: "flaky" }).innerText()).toMatch(/\s7m\s/);
});

test("a long list of nodes is folded, and its job's name stays in view", async () => {
  const jobs = Array.from(
    { length: 400 },
    (_, i) => `{ name: j${i}, members: 1, runTime: ${i % 2 ? "1m" : "2h"} }`,
  );
  const scenario = `
nodes: [{ name: gpu, count: 400, capacity: { gpu: 8 } }]
defaults: { size: { gpu: 8 }, runTime: 1h }
applications: [${jobs}, { name: scattered, members: 200, at: 10m }]`;
  await open(reportOf(scenario), 390);
  await search("job", "scattered", "1 job of");
  const row = page.locator("#job-table .row");
  expect((await row.boundingBox()).height).toBeLessThan(60);
  await row.getByText("200 nodes").click();
  expect((await row.locator("details").textContent()).match(/\d{3}/g)).toHaveLength(201);
  const [name, { y }] = [await row.getByRole("button").boundingBox(), await row.boundingBox()];
  expect(name.y - y).toBeLessThan(20);
});

const eleven = `
nodes: [{ name: n, count: 20, capacity: { gpu: 1 } }]
defaults: { size: { gpu: 1 }, runTime: 1h }
applications: [{ name: a, count: 11, members: 1 }, { name: wide, members: 20, at: 30m }]`;

test("waits by size have a mean, and names sort by their numbers", async () => {
  await open(reportOf(eleven));
  expect(await page.locator("#waits tr").allInnerTexts()).toEqual([
    expect.stringMatching(/^\s*mean\s/),
    expect.stringMatching(/up to 1 gpu\s+0 s/),
    expect.stringMatching(/above 16 gpu\s+30m/),
  ]);
  await page.click("#job-table th button:text-is('job')");
  const names = await page.locator("#job-table tbody th").allTextContents();
  expect(names.map((name) => Number(/\d+/.exec(name))).slice(8, 11)).toEqual([9, 10, 11]);
});

test("the job table of a period has its jobs, and one that is selected in the chart", async () => {
  const read = readScenario(eleven);
  const recorder = new Recorder(read.workload);
  const run = simulate(read, {}, recorder);
  const period = { from: 60_000, to: 7_200_000, allJobs: run.jobs };
  await open(writeReport({ ...run, jobs: run.jobs.slice(-1), period }, recorder, [], template));
  const names = () => page.locator("#job-table tbody th").allTextContents();
  expect(await names()).toEqual(["wide"]);
  await page.press("#nodes .chart", "ArrowRight");
  await page.press("#nodes .chart", "Enter");
  expect(await names()).toEqual([expect.stringMatching(/^a-/), "wide"]);
});

test("the toolbar takes the keys of the charts, and its focus does not scroll", async () => {
  await open(reportOf(eleven));
  await page.evaluate(() => scrollTo(0, 900));
  await page.click("[aria-label='Zoom in']");
  await poll(shown).toMatch(/^1h of 2h/);
  const top = await page.evaluate(() => scrollY);
  await page.keyboard.press("Shift+Tab");
  await page.keyboard.press("0");
  await poll(shown).toBe("The whole run: 2h");
  expect(await page.evaluate(() => scrollY)).toBe(top);
});

test("jobs that never start sort first by wait, and a search finds outcomes and nodes", async () => {
  await open(reportOf(longNames));
  await page.click("#job-table th button:text-is('wait')");
  expect(await firstJob()).toMatchObject({ job: "stuck", wait: "not started" });
  await search("job", "unfinished", "1 job of");
  await search("job", "no such job", "0 jobs of");
  await search("job", "not started", "1 job of");
  await open(reportOf(large));
  await search("job", "gpu-001", "2 jobs of");
  expect(await page.locator("#job-table tbody th").allTextContents()).toEqual(["head", "wide"]);
});

test("a search for a job's number or name does not list all jobs of a node or an outcome", async () => {
  await open(
    reportOf(`
nodes: [{ name: gpu, count: 20, capacity: { gpu: 8 } }]
defaults: { size: { gpu: 8 }, runTime: 1h }
applications: [{ name: one, members: 20 }, { name: "12", members: 20 }]`),
  );
  await search("job", "12", "1 job of");
  await search("job", "gpu-12", "2 jobs of");
  await search("job", "one", "1 job of");
});

test("no tooltip covers a job that the table shows, or outlasts a zoom", async () => {
  await open(reportOf(eleven));
  await page.click("#job-table .link:text-is('wide')");
  expect(await page.textContent("#nodes [role=status]")).toMatch(/^wide/);
  expect(await page.isVisible(".tip")).toBe(false);
  await page.keyboard.press("ArrowDown");
  await poll(() => page.isVisible(".tip")).toBe(true);
  await page.keyboard.press("+");
  await poll(() => page.isVisible(".tip")).toBe(false);
});

test("the keys still work after Enter on Whole run", async () => {
  await open(reportOf(eleven));
  await page.click("[aria-label='Zoom in']");
  await poll(shown).toMatch(/^1h of 2h/);
  await page.getByRole("button", { name: "Whole run" }).press("Enter");
  await poll(shown).toBe("The whole run: 2h");
  await page.evaluate(() => new Promise(requestAnimationFrame));
  await page.keyboard.press("+");
  await poll(shown).toMatch(/ of 2h/);
});

test("a comparison marks the setting that finishes fewer jobs", async () => {
  const read = readScenario(eleven);
  const smaller = simulate({ ...read.workload, nodes: read.workload.nodes.slice(4) });
  const results = [resultOf("as-is", simulate(read), []), resultOf("remove-nodes=4", smaller, [])];
  await open(writeComparison(compareRuns(results), [], { template }));
  const overview = page.getByLabel("wait of all jobs");
  expect(await overview.locator("tbody th").allTextContents()).toEqual([
    "remove-nodes=4 (not ranked)",
    "as-is",
  ]);
  expect(await overview.textContent()).toContain("Hollow points are not ranked");
});
