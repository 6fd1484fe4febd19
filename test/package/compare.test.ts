import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { V1Container, V1JobSpec, V1PodSpec } from "@kubernetes/client-node";
import { load } from "js-yaml";
import { afterAll, beforeAll, expect, test } from "vitest";
import { costly } from "../support/tiers.js";
import { type Installed, install } from "./install.js";

const page = readFileSync(resolve("docs/guides/comparing.md"), "utf8");

/** The first block of code of a language on the page that has some text in it. */
function block(language: string, text: string): string {
  const blocks = [...page.matchAll(/```(\w+)\n(.*?)```/gs)];
  const found = blocks.find(([, own, code]) => own === language && code?.includes(text));
  return found?.[2] ?? "";
}

let installed: Installed;
beforeAll(() => {
  installed = install();
});
afterAll(() => installed?.remove());

/** Runs a line of a shell in a folder where `ganger` is installed. */
function shell(line: string, folder: string, more: NodeJS.ProcessEnv = {}): string {
  return execFileSync("bash", ["-c", line], { cwd: folder, encoding: "utf8", env: env(more) });
}

function env(more: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const bin = join(installed.folder, "node_modules", ".bin");
  return { ...process.env, PATH: `${bin}${delimiter}${process.env["PATH"]}`, ...more };
}

interface Sweep {
  readonly spec: {
    readonly template: {
      readonly spec: { readonly containers: readonly { readonly command: readonly string[] }[] };
    };
  };
}

test("the indexed Job of the docs is one, and its command makes a sweep", costly, () => {
  const job = load(block("yaml", "kind: Job")) as Sweep;
  const pod = job.spec.template.spec;
  const [container] = pod.containers;
  expectFields(job.spec, V1JobSpec);
  expectFields(pod, V1PodSpec);
  expectFields(container, V1Container);

  const results = join(installed.folder, "results");
  mkdirSync(results);
  const [program = "", ...args] = container?.command ?? [];
  for (const index of ["0", "1", "2", "3"]) {
    const options = { cwd: results, env: env({ JOB_COMPLETION_INDEX: index }) };
    execFileSync(program, args, options);
  }
  const compared = shell("ganger compare --from results/", installed.folder);
  expect(compared).toContain("seeds 1 and 2");
  expect(compared).toMatch(/^quota .*\n^fit /m);
});

function expectFields(
  found: object | undefined,
  { attributeTypeMap }: { readonly attributeTypeMap: readonly { readonly baseName: string }[] },
): void {
  const known = attributeTypeMap.map(({ baseName }) => baseName);
  expect(Object.keys(found ?? {}).filter((key) => !known.includes(key))).toEqual([]);
}

test("on threads the first command of the docs prints what stands there", () => {
  const [line = ""] = block("sh", "ganger compare").split("\n");
  expect(shell(`${line} 2>&1`, installed.folder)).toContain(
    block("text", "mean wait of") || "the documented output",
  );
});

test("size starts its threads once, and answers as without them", () => {
  const hook = 'process.on("worker", () => console.log("new thread"));';
  writeFileSync(join(installed.folder, "hook.cjs"), hook);
  writeFileSync(join(installed.folder, "log.csv"), "submit,run,gpu\n0,600,8\n1,600,8\n2,600,8\n");
  const line =
    "ganger size log.csv --columns submit=submit,run=run,gpu=gpu --nodes 1xgpu=8 --target p95=1m --seeds 3";
  const size = (threads: number) =>
    shell(`NODE_OPTIONS="-r ./hook.cjs" ${line} --threads ${threads}`, installed.folder);
  expect(size(2)).toBe("new thread\n".repeat(2) + size(1));
});

test("Ctrl+C ends a comparison and keeps the previous output", async () => {
  const rows = join(installed.folder, "rows.csv");
  const main = join(installed.folder, "node_modules", "ganger", "dist", "cli", "main.js");
  const args = [main, "compare", "classic", "modern", "--seeds", "999", "--csv", rows, "--force"];
  writeFileSync(rows, "previous");
  const running = spawn(process.execPath, args, { stdio: "ignore" });
  const ended = once(running, "exit");
  await sleep(3000);
  running.kill("SIGINT");
  expect(await ended).toEqual([null, "SIGINT"]);
  expect(readFileSync(rows, "utf8")).toBe("previous");
});
