import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { build } from "vite";
import { onTestFinished } from "vitest";

/** A busy cluster with gangs, quotas and preemption. Each line is a call, the last a snapshot. */
const trace = `
import { advance, createState } from "ganger";
import { decodeConfig } from "ganger/config";
import { jobRequests, machineRequest } from "ganger/host";
import { snapshot } from "ganger/protocol";
import { missingConfirmations } from "ganger/testing";

export function trace() {
  let seed = 1;
  const below = (count) => (seed = (seed * 48271) % 2147483647) % count;
  const queues = ["a", "b", "c"].map((name) => ({ name, resources: { guaranteed: { gpu: 16 } } }));
  const partitions = [{ name: "default", queues: [{ name: "root", submitacl: "*", queues }] }];
  let state = createState({ config: decodeConfig({ partitions }).config, profile: "batch" });
  const lines = [];
  for (let i = 0; i < 400; i++) {
    const queue = "root." + "aabc"[below(4)];
    const each = { gpu: 1 + below(4), vcore: 0.5 + below(7) };
    const job = { id: "j" + i, queue, each, members: 1 + below(5), runTimeLimit: "3h" };
    const requests = [
      ...(i < 6 ? [machineRequest({ name: "né" + i, capacity: { gpu: 8, vcore: 31 } })] : []),
      ...missingConfirmations(state),
      ...jobRequests(job),
      { kind: "removeApplication", applicationID: "j" + (i - 25) },
    ];
    const next = advance(state, { requests, events: true }, i * 120_000);
    state = next.state;
    lines.push(JSON.stringify([next.response, next.events]));
  }
  return [...lines, ...snapshot(state)].join("\\n");
}`;

/** The example, and two more routes: one for the trace, and one that checks its store. */
const worker = `
import { checkStore } from "ganger/testing";
import example, { durableStore } from "./example.mjs";
import { trace } from "./trace.mjs";

export { SchedulerObject } from "./example.mjs";
export class Check {
  constructor({ storage }) {
    this.storage = storage;
  }
  async fetch() {
    return Response.json(await checkStore(() => durableStore(this.storage)));
  }
}
export default {
  fetch(request, env) {
    if (request.url.endsWith("/trace")) return new Response(trace());
    if (!request.url.endsWith("/check")) return example.fetch(request, env);
    return env.CHECK.get(env.CHECK.idFromName("check")).fetch(request);
  },
};`;

const config = `
using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (
  services = [
    (name = "main", worker = (
      modules = [(name = "main.js", esModule = embed "bundle/main.js")],
      compatibilityDate = "2025-01-01",
      bindings = [
        (name = "SCHEDULER", durableObjectNamespace = "SchedulerObject"),
        (name = "CHECK", durableObjectNamespace = "Check"),
      ],
      durableObjectNamespaces = [
        (className = "SchedulerObject", uniqueKey = "scheduler", enableSql = true),
        (className = "Check", uniqueKey = "check", enableSql = true),
      ],
      durableObjectStorage = (localDisk = "disk"),
    )),
    (name = "disk", disk = (path = "objects", writable = true)),
    (name = "internet", network = (allow = [])),
  ],
  sockets = [(name = "http", address = "127.0.0.1:0", http = (), service = "main")],
);`;

/** Adds Bun and workerd, and the programs for them, to a project that has the package. */
export async function addRuntimes(folder: string): Promise<void> {
  const packages = ["bun@1.5.0", "workerd@1.20261211.1"];
  const words = ["install", "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"];
  execFileSync("npm", [...words, ...packages], { cwd: folder, stdio: "pipe" });
  // It moves the binary for this platform into place.
  execFileSync(process.execPath, ["install.js"], { cwd: join(folder, "node_modules/bun") });
  const print = 'import { trace } from "./trace.mjs";\nconsole.log(trace());';
  const files = { "trace.mjs": trace, "print.mjs": print, "main.mjs": worker, "w.capnp": config };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  cpSync("docs/examples/durable-object/worker.mjs", join(folder, "example.mjs"));
  mkdirSync(join(folder, "objects"));
  await build({
    root: folder,
    configFile: false,
    logLevel: "warn",
    define: { "process.env.NODE_ENV": '"production"' },
    build: { outDir: "bundle", lib: { entry: "main.mjs", formats: ["es"], fileName: "main" } },
  });
}

/** The trace as a program such as `bun` prints it. */
export function traceOn(program: string, folder: string): string {
  const options = { cwd: folder, encoding: "utf8", maxBuffer: 1e8 } as const;
  return execFileSync(program, ["print.mjs"], options).trimEnd();
}

/** Starts workerd on loopback. Its objects keep their data from one start to the next. */
export async function startWorkerd(folder: string) {
  const locate = ["--print", 'require("workerd").default'];
  const program = execFileSync(process.execPath, locate, { cwd: folder, encoding: "utf8" }).trim();
  const stdio = ["ignore", "inherit", "inherit", "pipe"];
  const child = spawn(program, ["serve", "w.capnp", "--control-fd=3"], { cwd: folder, stdio });
  const exited = once(child, "exit");
  const kill = () => child.kill("SIGKILL") && exited;
  onTestFinished(async () => void (await kill()));
  const [line] = await Promise.race([once(createInterface(child.stdio[3]), "line"), exited]);
  const request = (path: string, method = "GET", body?: object) =>
    fetch(`http://127.0.0.1:${JSON.parse(line).port}${path}`, {
      method,
      body: JSON.stringify(body),
    });
  return { request, kill };
}
