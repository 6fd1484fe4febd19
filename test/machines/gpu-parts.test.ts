import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Folder } from "../support/folder.js";
import { mockNvidiaSmi } from "../support/nvidia-smi.js";
import { startPostgres } from "./servers.mjs";
import { userPool } from "./user-pool.js";

const folder = new Folder();

test.each(["one machine", "PostgreSQL"])(
  "a sweep of quarters runs beside a whole job, across a restart of serve, on %s",
  async (kind) => {
    const smi = mockNvidiaSmi(mkdtempSync(join(folder.path, "bin")));
    const postgres = kind === "PostgreSQL" ? await startPostgres() : undefined;
    onTestFinished(() => postgres?.remove());
    const flags = postgres ? "" : "--cpus 16";
    const variables = { PATH: smi.PATH, ...(postgres && { GANGER_DATABASE_URL: postgres.url }) };
    const { submit, run, read, write, server, serve, start } = await userPool(
      folder,
      flags,
      variables,
    );
    if (postgres) start("agent --name m --gpus 2 --cpus 16");
    const hold = (name: string) =>
      `echo ${name} $CUDA_VISIBLE_DEVICES $OMP_NUM_THREADS >> starts; until [ -e go ]; do sleep 0.2; done`;
    const starts = () => read("starts").trim().split("\n").sort();
    await submit("--name whole --gpus 1 --cpus 2", hold("whole"));
    await submit("--name sweep --array 0-23 --gpus 0.25 --cpus 2", hold("part"));
    await expect.poll(starts).toEqual([...Array(4).fill("part 1 2"), "whole 0 2"]);
    expect(await run("jobs")).toMatch(/sweep .* 0\.25 +2 +0 +running .* m\[1\]/);

    server.signal("SIGTERM");
    await server.exited;
    await serve(flags);
    await expect.poll(() => run("machines")).toMatch(/m +open +5 +0\/2/);
    write("go");
    expect(await run("wait sweep")).toContain("24 of 24 jobs succeeded");
    await run("wait whole");

    const json = await run("jobs --json");
    const attempts = JSON.parse(json).flatMap((job) => job.attempts);
    const amountOf = ({ parts }) => parts?.gpu ?? 1;
    for (const { startedAt: at, devices } of attempts) {
      const beside = attempts.filter(
        (it) => `${it.devices.gpu}` === `${devices.gpu}` && it.startedAt <= at && at < it.endedAt,
      );
      expect(beside.reduce((sum, it) => sum + amountOf(it), 0)).toBeLessThanOrEqual(1);
    }
    const guide = readFileSync("docs/guides/operating-a-pool.md", "utf8");
    const [, query] = /## GPU-hours per user.*?jq -r '(.*?)'/s.exec(guide);
    const row = execFileSync("jq", ["-r", query], { input: json, encoding: "utf8" });
    const ms = attempts.reduce((sum, it) => sum + amountOf(it) * (it.endedAt - it.startedAt), 0);
    expect(Number(row.split("\t")[1])).toBeCloseTo(ms / 3_600_000, 8);
  },
);

test("a GPU that is listed twice counts once, whatever --gpus says", async () => {
  const { server, run, start } = await userPool(folder, "--cpus 8", {
    CUDA_VISIBLE_DEVICES: "4,4, 5,5",
  });
  expect(server.output).toMatch(/counts once.*--gpus 0\.5.*offers 2 gpu/s);
  expect(await run("submit --wait --gpus 2 -- printenv CUDA_VISIBLE_DEVICES")).toBe("4,5\n");
  const other = start(`serve --gpus 4 --dir ${mkdtempSync(join(folder.path, "d"))}`);
  await expect.poll(() => other.output).toContain("offers 2 gpu");
});

test("an amount that is neither whole nor a part is refused", async () => {
  const { exit, run } = await userPool(folder);
  for (const gpus of ["1.5", "0,5", "1/4", "0.0001", "25%"])
    expect(await exit(2, `submit --gpus ${gpus} -- true`)).toContain("or a part of one GPU");
  expect(await exit(2, "serve --gpus 0.5")).toContain("must be a whole number");
  expect(await run("submit --gpus .6 --members 3 -- true")).toContain(
    "fit only 2 of 3 members with 0.6 gpu",
  );
});

test.each(["one machine", "PostgreSQL"])(
  "an array keeps to its limit across a kill of serve and a rerun, on %s",
  async (kind) => {
    const postgres = kind === "PostgreSQL" ? await startPostgres() : undefined;
    onTestFinished(() => postgres?.remove());
    const machine = "--cpus 16 --ignore-gpu-use --no-quarantine";
    const flags = postgres ? "--no-quarantine" : machine;
    const variables = postgres ? { GANGER_DATABASE_URL: postgres.url } : {};
    const { submit, run, exit, read, write, server, serve, start } = await userPool(
      folder,
      flags,
      variables,
    );
    if (postgres) start("agent --name m --gpus 2 --cpus 16 --ignore-gpu-use");
    await expect.poll(() => run("machines")).toMatch(/m +open/);
    const script = `trap 'echo -1 >> changes' EXIT; trap exit TERM; echo 1 >> changes
      until [ -e go ]; do sleep 0.1; done; sleep 0.3; [ -e mended ]`;
    const id = await submit("--name sweep --array 0-11%3 --gpus 0.25", script);
    await expect.poll(() => read("changes")).toBe("1\n1\n1\n");
    expect(await run("explain", `${id}_3`)).toContain("concurrency limit of 3");
    server.signal("SIGKILL");
    await server.exited;
    await serve(flags);
    write("go");
    await exit(1, "wait sweep");
    write("mended");
    await run("rerun sweep");
    expect(await run("wait sweep")).toContain("12 of 12 jobs succeeded");
    let running = 0;
    const counts = read("changes")
      .split("\n")
      .map((change) => (running += Number(change)));
    expect(Math.max(...counts)).toBe(3);
  },
);
