// Bundles main.ts with the sources of this checkout, or of the one given by `--build`, and runs it.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { Command, Option } from "commander";
import { build } from "vite";

const list = (text) => text.split(",");
const options = new Command("npm run test:simulation --")
  .addOption(
    new Option("--plan <name>", "run the sets of seeds in plans.ts")
      .choices(["ci", "full"])
      .conflicts(["seed", "seeds", "examples", "case", "save", "only", "with", "without"]),
  )
  .option("--bail", "with --plan: stop after the first set that fails")
  .option("--seed <n>", "run one seed, and shrink its failure")
  .option("--seeds <a-b>", "run seeds such as 1-500,731 and print a summary", "1-200")
  .option("--examples <n>", "with --seeds: shrink and print the first n failures of each check")
  .option("--case <file>", "run a saved case, and print its timeline")
  .option("--save <path>", "save the case of --seed in this file, or --examples in this folder")
  .option("--no-shrink", "keep the case of --seed as it was generated")
  .option("--only <checks>", "report only these promises or checks, such as 3,5-spared", list)
  .option("--with <features>", "turn these features on in every seed", list)
  .option("--without <features>", "turn these features off", list)
  .option("--build <folder>", "test the sources of another checkout")
  .parse()
  .opts();

const checkout = resolve(options.build ?? join(import.meta.dirname, "../.."));
const folder = mkdtempSync(join(tmpdir(), "ganger-simulation-"));
let bundle;
try {
  await build({
    configFile: false,
    logLevel: "error",
    resolve: { alias: [{ find: /^\.\.\/\.\.\/(src\/.*)\.js$/, replacement: `${checkout}/$1.ts` }] },
    build: {
      ssr: join(import.meta.dirname, "main.ts"),
      outDir: folder,
      rollupOptions: { output: { entryFileNames: "main.mjs" } },
    },
    ssr: { noExternal: true },
  });
  bundle = await import(pathToFileURL(join(folder, "main.mjs")));
} finally {
  rmSync(folder, { recursive: true });
}
process.exitCode = bundle.main(options);
