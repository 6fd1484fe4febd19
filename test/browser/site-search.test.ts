import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Application, TSConfigReader } from "typedoc";
import { expect, onTestFinished, test } from "vitest";
import { Folder } from "../support/folder.js";
import { openBrowser } from "./open-browser.js";

const folder = new Folder();

test("the search of the manual ignores punctuation and contractions", async () => {
  const source = `/** Says why a job is pending, as with startGate: fit. */
export function advance(): void {}`;
  const options = {
    entryPoints: [folder.file("index.ts", source)],
    tsconfig: folder.file(
      "tsconfig.json",
      '{ "compilerOptions": { "lib": ["es5"], "types": [] } }',
    ),
    plugin: [resolve(".ci/site-search.mjs")],
    searchInComments: true,
    disableSources: true,
    name: "site",
    readme: "none",
  };
  const app = await Application.bootstrapWithPlugins(options, [new TSConfigReader()]);
  await app.generateDocs(await app.convert(), join(folder.path, "site"));
  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const address = pathToFileURL(join(folder.path, "site/index.html")).href;
  const questions = [
    "why is my job pending?",
    "why won't my job start?",
    "job doesn’t fit",
    "cant fit",
  ];
  for (const query of [...questions, "advance()", "startGate: fit", "fit^ ~job"]) {
    const { page } = await browser.openFile(address);
    await page.click("#tsd-search-trigger");
    const findHits = async () => {
      // The index loads after the page.
      await page.fill("#tsd-search-input", query);
      await page.waitForTimeout(300);
      return page.locator("#tsd-search-results li").allTextContents();
    };
    await expect.poll(findHits, { timeout: 20_000 }).toEqual(["advance"]);
  }
});
