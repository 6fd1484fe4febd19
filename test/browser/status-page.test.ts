import { once } from "node:events";
import { createServer } from "node:http";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { poolDetails, statusHandler } from "../../src/watch/index.js";
import { open } from "../pool/machines.js";
import { type OpenBrowser, openBrowser } from "./open-browser.js";

let browser: OpenBrowser;

beforeAll(async () => {
  browser = await openBrowser();
});

afterAll(() => browser?.close());

/** Opens the page of a pool in which one job runs and a gang waits, with a clock for the test. */
async function openPage(width: number) {
  const { pool } = await open({ machines: [{ name: "box", capacity: { gpu: 2, vcore: 8 } }] });
  const submit = (name, more = {}) => pool.submit({ name, each: { gpu: 1 }, ...more });
  await submit("notebook-".repeat(12), { runTimeLimit: "1h" });
  await submit("train", { members: 2 });
  const server = createServer(statusHandler(pool.scheduler, poolDetails(pool)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const stop = () => server.close().closeAllConnections();
  const { page, complaints } = await browser.openFile("about:blank");
  onTestFinished(() => page.close().finally(stop));
  await page.setViewportSize({ width, height: 400 });
  await page.clock.install();
  await page.goto(`http://127.0.0.1:${server.address().port}/`);
  return { page, complaints, submit, stop };
}

test.each([390, 640, 1000, 1280])(
  "at %i px, the reason and the start are in view",
  async (width) => {
    const { page, complaints } = await openPage(width);
    for (const text of [/insufficient/, /to start in|No start forecast/]) {
      const { x, width: own } = await page.getByText(text).boundingBox();
      expect(x + own).toBeLessThanOrEqual(width);
    }
    const overflows = (all) =>
      all.filter((it) => it.scrollWidth > it.clientWidth).map(({ id }) => id);
    expect(await page.$$eval("html, section:not(#queues)", overflows)).toEqual([]);
    expect(complaints).toEqual([]);
  },
);

test("a refresh keeps what the user has typed and scrolled to, and says when it fails", async () => {
  const { page, complaints, submit, stop } = await openPage(390);
  await page.locator("[name=job]").pressSequentially("tra");
  const position = () =>
    page.$eval("#queues", (it) => [it.scrollLeft, Math.round(it.getBoundingClientRect().top)]);
  await page.$eval("#queues", (it) => {
    it.scrollLeft = 60;
    scrollBy(0, it.getBoundingClientRect().top - 100);
  });
  const before = await position();
  expect(before[0]).toBe(60);
  await submit("later", { members: 2 });
  await page.clock.fastForward(15_000);
  await page.getByText("Waiting jobs (2)").waitFor();
  expect(await position()).toEqual(before);
  await page.keyboard.type("in");
  expect([await page.inputValue("[name=job]"), complaints]).toEqual(["train", []]);

  stop();
  await page.clock.fastForward(15_000);
  await page.getByText("Not up to date: the scheduler does not answer.").waitFor();
});

test.each([
  ["selected text", (page) => page.locator("#running .id").dblclick()],
  ["a focused link", (page) => page.locator("form button").press("Tab")],
])("the page says that it pauses for %s, and continues afterwards", async (_, occupy) => {
  const { page, submit } = await openPage(1280);
  await occupy(page);
  await submit("later", { members: 2 });
  await page.clock.fastForward(15_000);
  await page.getByText("Paused while").waitFor();
  await page.locator("h1").click();
  await page.clock.fastForward(15_000);
  await page.getByText("Waiting jobs (2)").waitFor();
  expect(await page.textContent("#stale")).toBe("");
});

test("the page says after five seconds that an answer is missing", async () => {
  const { page } = await openPage(1280);
  await page.route("**/*", () => undefined);
  await Promise.all([page.waitForRequest("**/*"), page.clock.fastForward(15_000)]);
  await page.clock.fastForward(5000);
  expect(await page.textContent("#stale")).toContain("does not answer");
});
