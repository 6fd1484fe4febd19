import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Recorder } from "../../src/report/page/recorder.js";
import { writeReport } from "../../src/report/page/write-report.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { aLab } from "../report/a-lab.js";
import { aJob, aWorkload, minutes, promptly } from "../sim/run/a-workload.js";
import { type OpenBrowser, type OpenPage, openBrowser } from "./open-browser.js";
import { pageTemplate } from "./page-template.js";

const folder = mkdtempSync(join(tmpdir(), "ganger-report-"));
let browser: OpenBrowser;
let opened: OpenPage;
let page: Page;

beforeAll(async () => {
  const { run, recorder, samples } = aLab({ nodes: 12, jobs: 400 });
  const file = join(folder, "report.html");
  writeFileSync(file, writeReport(run, recorder, samples, await pageTemplate()));
  browser = await openBrowser();
  opened = await browser.openFile(pathToFileURL(file).href);
  page = opened.page;
  await page.waitForSelector("#main:not([hidden])");
});

afterAll(async () => {
  await browser?.close();
  rmSync(folder, { recursive: true });
});

test("opens from disk without network requests or errors", () => {
  expect(opened.complaints).toEqual([]);
  expect(opened.requests.filter((url) => !/^(file|data):/.test(url))).toEqual([]);
});

test("markup in names is shown as text", async () => {
  expect(await page.textContent("h1")).toBe("a lab of <b>five</b> teams");
  expect(await page.locator("h1 b, img").count()).toBe(0);
  const first = page.locator("#job-table .rows .row").first();
  expect(await first.textContent()).toContain("<img src=x onerror=alert(1)></script>");
});

test("the keyboard zooms, moves between bars and selects a job", async () => {
  const chart = page.locator("#nodes .chart");
  const shown = page.locator("#toolbar output");
  expect(await shown.textContent()).toMatch(/^The whole run/);
  await chart.focus();
  await page.keyboard.press("+");
  await expect.poll(() => shown.textContent()).toMatch(/, from .* to /);
  await page.keyboard.press("ArrowRight");
  const said = page.locator("#nodes [role=status]");
  await expect.poll(() => said.textContent()).toMatch(/^job-\d+, .* on gpu-1, /);
  const [job = ""] = (await said.textContent())?.split(",") ?? [];
  await page.keyboard.press("Enter");
  const picked = page.locator("#job-table .picked th");
  await expect.poll(() => picked.textContent()).toBe(job);
  await chart.focus();
  await page.keyboard.press("0");
  await expect.poll(() => shown.textContent()).toMatch(/^The whole run/);
});

test("search finds a job, and only nearby rows are rendered", async () => {
  const rows = page.locator("#job-table .rows .row");
  expect(await rows.count()).toBeLessThanOrEqual(100);
  await page.getByLabel("Find a job").fill("JOB-321");
  await expect.poll(() => rows.count()).toBe(1);
  expect(await rows.first().textContent()).toContain("job-321");
  await page.getByLabel("Find a job").fill("");
  await expect.poll(() => rows.count()).toBeGreaterThan(10);
});

test("all table columns fit at 1280 pixels", async () => {
  /** The number of matching elements whose content overflows. */
  const cut = (kind: string) =>
    page.evaluate(`[...document.querySelectorAll("${kind}")]
      .filter(({ scrollWidth, clientWidth }) => scrollWidth > clientWidth).length`);
  await page.setViewportSize({ width: 800, height: 900 });
  expect(await cut("th, td")).toBe(0);
  await page.setViewportSize({ width: 1280, height: 900 });
  expect(await cut("th, td, .wide")).toBe(0);
});

test("clicking a heading sorts in descending order", async () => {
  const sort = page.locator("#job-table").getByRole("button", { name: /^wait/ });
  await sort.click();
  const waits = page.locator("#job-table .rows .row > :nth-child(2)");
  const longest = await page.locator("#queue-table .rows .row > :nth-child(7)").allTextContents();
  expect(longest).toContain(await waits.first().textContent());
});

test("Ctrl and the wheel zoom the chart in, and out to the whole run again", async () => {
  const shown = page.locator("#toolbar output");
  await page.locator("#nodes .u-over").scrollIntoViewIfNeeded();
  await page.locator("#nodes .u-over").hover();
  await page.keyboard.down("Control");
  await page.mouse.wheel(0, -100);
  await expect.poll(() => shown.textContent()).toMatch(/, from .* to /);
  for (let i = 0; i < 4; i++) await page.mouse.wheel(0, 100);
  await page.keyboard.up("Control");
  await expect.poll(() => shown.textContent()).toMatch(/^The whole run/);
});

test("the theme follows the system until it is toggled", async () => {
  const ground = () => page.evaluate("getComputedStyle(document.documentElement).backgroundColor");
  await page.emulateMedia({ colorScheme: "light" });
  const light = await ground();
  await page.emulateMedia({ colorScheme: "dark" });
  await expect.poll(ground).not.toBe(light);
  await page.getByRole("button", { name: "Dark colours" }).click();
  await expect.poll(ground).toBe(light);
});

test("the page fits the width of a phone", async () => {
  await page.setViewportSize({ width: 390, height: 844 });
  const width = () => page.evaluate("document.documentElement.scrollWidth");
  await expect.poll(width).toBe(390);
  expect(opened.complaints).toEqual([]);
});

test("a dated log has dates, recorded waits and unclipped axis labels", async () => {
  const groups = [{ name: "worker", members: 1, size: { gpu: 2e6 }, runsForMs: minutes(2880) }];
  const workload = {
    ...aWorkload([aJob("x", { groups, recordedWaitMs: minutes(90) })]),
    nodes: [{ id: "WWWWWWWWWWWW", capacity: { gpu: 2e6 } }],
    calendarStartAt: Date.UTC(2019, 0, 1),
  };
  const recorder = new Recorder(workload);
  const html = writeReport(
    simulate(workload, promptly, recorder),
    recorder,
    [],
    await pageTemplate(),
  );
  const { page: dated } = await browser.open({ "index.html": html });
  await dated.addInitScript(`
    window.labels = { whole: [], clipped: [] };
    CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
      const box = this.measureText(text);
      const fits = x >= box.actualBoundingBoxLeft && y >= box.actualBoundingBoxAscent &&
        x + box.actualBoundingBoxRight <= this.canvas.width &&
        y + box.actualBoundingBoxDescent <= this.canvas.height;
      labels[fits ? "whole" : "clipped"].push(text);
    };`);
  await dated.reload();
  await expect
    .poll(() => dated.evaluate("labels"), { timeout: 20_000 })
    .toEqual({
      whole: expect.arrayContaining(["2019-01-02", "2,000,000", "WWWWWWWWWWWW"]),
      clipped: [],
    });
  expect(await dated.textContent("#calibration:visible")).toContain("1h 30m");
});

test("the initial view starts at a late first submission", async () => {
  const workload = aWorkload([aJob("late", { submitAt: 23 * 3_600_000 })]);
  const recorder = new Recorder(workload);
  const run = simulate(workload, promptly, recorder);
  const html = writeReport(run, recorder, [], await pageTemplate());
  const late = await browser.open({ "index.html": html });
  expect(await late.page.textContent("#toolbar output")).toMatch(/, from 23/);
});
