import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { writeReport } from "../../src/report/page/write-report.js";
import { aLab } from "../report/a-lab.js";
import { openBrowser } from "./open-browser.js";
import { pageTemplate } from "./page-template.js";

const frames = 60;

/** The command for people: what a frame costs while a report with 100,000 bars is moved. */
export async function main(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "ganger-frames-"));
  const browser = await openBrowser();
  try {
    const { run, recorder, samples } = aLab({ nodes: 200, jobs: 13_000, widest: 8 });
    const file = join(folder, "report.html");
    writeFileSync(file, writeReport(run, recorder, samples, await pageTemplate()));
    console.log(`${recorder.bars().barJob.length} bars on ${recorder.nodes.names.length} nodes`);
    const { page } = await browser.openFile(pathToFileURL(file).href);
    await page.waitForSelector("#main:not([hidden])");
    await page.locator("#nodes .chart").scrollIntoViewIfNeeded();
    await page.waitForTimeout(1000);
    for (const [name, deltaX, deltaY] of [
      ["zoom", 0, -8],
      ["pan", 60, 0],
    ] as const) {
      // Where the whole run is in sight there is nothing to pan.
      if (name === "pan") await page.locator("#nodes .chart").press("+");
      const { cost, shown } = await measure(page, deltaX, deltaY);
      console.log(`${name}: ${cost.toFixed(1)} ms of processor time a frame, ${shown}`);
    }
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true });
  }
}

/** Turns a wheel there and back, a step a frame. */
async function measure(page: Page, deltaX: number, deltaY: number) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const spent = async () => {
    const { metrics } = await session.send("Performance.getMetrics");
    return metrics.find(({ name }) => name === "TaskDuration")?.value ?? 0;
  };
  const before = await spent();
  const times: number[] = await page.evaluate(`(async () => {
    const over = document.querySelector("#nodes .u-over");
    const { left, top, width, height } = over.getBoundingClientRect();
    const at = { clientX: left + 0.6 * width, clientY: top + height / 2, cancelable: true };
    const times = [];
    let last = performance.now();
    for (let i = 0; i < ${frames}; i++) {
      const way = i < ${frames / 2} ? 1 : -1;
      const turn = { deltaX: way * ${deltaX}, deltaY: way * ${deltaY}, ctrlKey: ${deltaY !== 0} };
      over.dispatchEvent(new WheelEvent("wheel", { ...at, ...turn }));
      await new Promise(requestAnimationFrame);
      times.push(performance.now() - last);
      last = performance.now();
    }
    return times.sort((a, b) => a - b);
  })()`);
  const cost = (1000 * ((await spent()) - before)) / frames;
  const rank = (part: number) => (times[Math.floor(part * (frames - 1))] ?? 0).toFixed(0);
  return {
    cost,
    shown: `${rank(0.5)} ms from frame to frame, ${rank(0.95)} ms at the 95th percentile`,
  };
}
