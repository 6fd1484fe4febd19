import { cpSync } from "node:fs";
import { delimiter, join } from "node:path";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { processesIn } from "./pool-command.js";
import { userPool } from "./user-pool.js";

const folder = new Folder();
const queues = folder.file(
  "queues.yaml",
  `partitions:
  - queues:
      - name: jobs
        submitacl: "*"
        properties: { preemption.withinqueue: enabled, preemption.delay: 1s }
`,
);

test.each([
  "-- python loader.py",
  "--env START_METHOD=forkserver -- bash logged.sh",
  "-- timeout --foreground 470m python loader.py",
  "--env PET_NPROC_PER_NODE=1 -- torchrun loader.py",
  "--env SPAWN=1 -- python loader.py",
  "--env SPAWN=1 --env PARENT_HANDLER=1 -- python loader.py",
  "--own-workers -- python resume.py",
])(
  "%s saves and resumes after a preemption, a cancellation and the time limit",
  { timeout: 600_000 },
  async (command) => {
    const PATH = process.env["PYTORCH_BIN"] + delimiter + process.env["PATH"];
    const variables = { PATH, GLOO_SOCKET_IFNAME: "lo" };
    const { dir, run, exit, write, server } = await userPool(
      folder,
      `--queues ${queues} --ignore-gpu-use`,
      variables,
    );
    cpSync(join(import.meta.dirname, "programs"), dir, { recursive: true });
    write("logged.sh", "python loader.py 2>&1 | tee log\ntouch evaluated\n");
    const stepIn = async (what: string, attempt: number) =>
      Number(new RegExp(`${what} step (\\d+)`).exec(await run(`logs t --attempt ${attempt}`))?.[1]);
    const attempts = async () => JSON.parse(await run("jobs --name t --json")).at(-1).attempts;
    const resumesFrom = async (step: number, attempt: number) => {
      await expect.poll(attempts, { interval: 1000 }).toHaveLength(attempt);
      await expect.poll(() => stepIn("trains from", attempt), { interval: 1000 }).toBe(step);
    };
    const savedAfter = async (step: number, attempt: number) => {
      const saved = await stepIn("saved", attempt);
      expect(saved, await run(`logs t --attempt ${attempt}`)).toBeGreaterThan(step);
      return saved;
    };

    await run(
      `submit --name t --gpus 2 --env MASTER_ADDR=127.0.0.1 --env PET_MASTER_ADDR=127.0.0.1 ${command}`,
    );
    await resumesFrom(0, 1);
    await run("submit --wait --priority 5 --gpus 1 -- true");
    const preempted = await savedAfter(0, 1);
    await resumesFrom(preempted, 2);

    await run("cancel t");
    await exit(1, "wait t");
    const cancelled = await savedAfter(preempted, 2);
    await run("rerun t");
    await resumesFrom(cancelled, 1);

    const [{ startedAt }] = await attempts();
    await run(`extend t --time ${Math.ceil((Date.now() - startedAt) / 1000) + 10}s`);
    expect(await exit(1, "wait t")).toContain("exceeded the run-time limit");
    const overrun = await savedAfter(cancelled, 1);
    await run("rerun t");
    await resumesFrom(overrun, 1);

    server.signal("SIGTERM");
    expect([await server.exited, processesIn(dir)]).toEqual([0, []]);
  },
);
