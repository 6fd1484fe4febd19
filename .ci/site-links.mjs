// A TypeDoc plugin that fails the build if a link or an image of the finished site leads nowhere.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { Renderer } from "typedoc";

export function load(app) {
  // The low priority lets TypeDoc copy the linked files first.
  app.renderer.on(Renderer.EVENT_END, ({ outputDirectory }) => check(app, outputDirectory), -1000);
}

function check({ logger }, site) {
  const pages = new Map(
    readdirSync(site, { recursive: true })
      .filter((name) => name.endsWith(".html") && name !== "playground.html")
      .map((name) => [join(site, name), readFileSync(join(site, name), "utf8")]),
  );
  for (const [path, html] of pages) {
    const links = [...html.matchAll(/<(?:a|img)\b[^>]*? (?:href|src)="([^"]*)"/g)];
    for (const link of new Set(links.map(([, address]) => decodeURIComponent(address))))
      if (isBroken(link, path, pages))
        logger.error(`Broken link in ${relative(site, path)}: ${link}`);
  }
}

function isBroken(link, from, pages) {
  if (/^[a-z]+:/.test(link)) return false;
  const [file, anchor] = link.split("#");
  const path = file === "" ? from : join(dirname(from), file);
  if (!pages.has(path)) return !statSync(path, { throwIfNoEntry: false })?.isFile();
  return Boolean(anchor) && !pages.get(path).includes(` id="${anchor}"`);
}
