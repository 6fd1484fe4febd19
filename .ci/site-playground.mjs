// A TypeDoc plugin that adds the playground to the site. In Markdown, a screenshot and the sections
// of its guide stand for it. Here they become the live page and links to its presets.
import { readdirSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import { Renderer } from "typedoc";
import { build } from "vite";

const presets = readdirSync("src/playground/presets").map((file) => parse(file).name);
const presetLink = new RegExp(`href="[^"]*playground\\.html#(${presets.join("|")})"`, "gi");
const screenshot = /<img src="media\/playground\.png"[^>]*>/;
const frame =
  '<iframe class="playground" src="playground.html" title="Playground" allow="clipboard-write *"></iframe>';

export async function load(app) {
  const options = {
    configFile: ".ci/vite.config.mjs",
    mode: "playground",
    build: { write: false },
  };
  const { output } = await build(options);
  app.renderer.on(Renderer.EVENT_END_PAGE, (page) => {
    const root = "../".repeat(page.url.split("/").length - 1);
    page.contents = page.contents
      .replace(presetLink, `href="${root}playground.html#preset=$1"`)
      .replace(screenshot, frame);
    if (page.url === "index.html" && !page.contents.includes(frame))
      app.logger.error("The first page lacks the screenshot that the playground replaces.");
  });
  app.renderer.on(Renderer.EVENT_END, ({ outputDirectory }) =>
    writeFileSync(join(outputDirectory, "playground.html"), output[0].source),
  );
}
