import { fileURLToPath } from "node:url";
import { viteSingleFile } from "vite-plugin-singlefile";

const source = (path) => fileURLToPath(new URL(`../src/${path}`, import.meta.url));

/** Builds one HTML file: the playground in that mode, otherwise a report without its data. */
export default ({ mode }) => {
  const folder = mode === "playground" ? mode : "report/browser";
  return {
    root: source(folder),
    logLevel: "warn",
    plugins: [viteSingleFile()],
    // The command line's loaders read from memory instead of the disk.
    resolve: { alias: { "./input-files.js": source("playground/worker/input-files.ts") } },
    build: {
      outDir: source(`../dist/${folder}`),
      emptyOutDir: true,
      target: "es2024",
      modulePreload: false,
      rolldownOptions: { checks: { pluginTimings: false } },
    },
  };
};
