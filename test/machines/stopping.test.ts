import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { processesIn } from "./pool-command.js";
import { userPool } from "./user-pool.js";

const folder = new Folder();

/** No process may need the SIGKILL, which comes later than a poll gives up. */
async function start() {
  const pool = await userPool(folder, "--cpus 16 --kill-after 4m --no-quarantine");
  cpSync(join(import.meta.dirname, "programs/saver.mjs"), join(pool.dir, "saver.mjs"));
  pool.write(
    "launcher.cjs",
    `const [how, program, ...words] = process.argv.slice(2);
    const child = require("child_process").spawn(program, words, { stdio: "inherit" });
    child.on("exit", () => process.exit());
    if (how === "forwards") process.on("SIGTERM", () => child.kill());`,
  );
  const isUp = (name: string) => expect.poll(() => pool.read(`${name}.up`)).toBe("1");
  const hasSaved = (name: string) =>
    expect.poll(() => pool.read(`${name}.saved`), { message: name }).toBe("1");
  return { ...pool, isUp, hasSaved };
}

test.each(["bash", "dash"])(
  "under %s, each wrapped program gets one signal, and keeps its helpers until it has saved",
  async (shell) => {
    const { run, read, write, isUp, hasSaved, dir, server } = await start();
    const forms = {
      direct: "exec TRAIN",
      script: "TRAIN",
      nested: `${shell} -c 'TRAIN; exit'`,
      background: "TRAIN &\nwait",
      piped: "TRAIN 2>&1 | cat | tee log",
      fed: "(trap '' TERM; yes) | TRAIN",
      fedByChild: "exec bash -c 'TRAIN < <(yes)'",
      trapping: "trap 'sleep 1 && echo 1 > trapped; exit' TERM\nTRAIN",
      forwarded: "exec node launcher.cjs forwards TRAIN",
      abandoned: "exec node launcher.cjs dies TRAIN",
      timed: "exec timeout 1h TRAIN",
      timedScript: `timeout --foreground 1h ${shell} -c 'TRAIN; exit'`,
      daemon: "TRAIN $(sleep 300 > /dev/null & echo $!)",
    };
    for (const [name, body] of Object.entries(forms)) {
      write(
        `${name}.sh`,
        `${body.replace("TRAIN", `node saver.mjs ${name}`)}\necho 1 > continued\n`,
      );
      await run(`submit --name train -- ${shell} ${name}.sh`);
    }
    for (const name of Object.keys(forms)) await isUp(name);
    await run("cancel train");
    for (const name of Object.keys(forms)) await hasSaved(name);
    await expect.poll(() => processesIn(dir)).toEqual([`${server.pid}`]);
    expect([read("continued"), read("trapped"), read("log")]).toEqual(["", "1\n", "saving\n"]);
  },
);

test("so does one that is stopped by its time limit, a failed peer, or its launcher's success", async () => {
  const { submit, isUp, hasSaved, run, write } = await start();
  const beside = (name: string, code: number) =>
    `[ $RANK = 0 ] || exec node saver.mjs ${name}; until [ -e end ]; do sleep 0.1; done; exit ${code}`;
  await submit("--members 2", beside("peer", 1));
  const launched = await submit("--members 2 --launcher", beside("worker", 0));
  for (const name of ["peer", "worker"]) await isUp(name);
  write("end");
  await submit("--time 8s", "node saver.mjs limit");
  for (const name of ["peer", "worker", "limit"]) await hasSaved(name);
  expect(await run("wait", launched)).toBe(`${launched} succeeded: its launcher succeeded\n`);
  const script = "[ $RANK = 0 ] && echo passed || exec sleep 600";
  expect(await run("submit --members 3 --launcher --wait -- sh -c", script)).toBe("passed\n");
  expect(await run("jobs")).not.toContain("launcher succeeded");
});

test.each(["SIGTERM", "SIGKILL"])("so does one whose agent gets %s", async (signal) => {
  const { submit, isUp, hasSaved, server, dir } = await start();
  await submit("", "node saver.mjs a; exit");
  await isUp("a");
  server.signal(signal);
  await hasSaved("a");
  await expect.poll(() => processesIn(dir)).toEqual([]);
});

test("a script under an expired timeout --foreground has its program signalled", async () => {
  const { run, write, hasSaved } = await start();
  write(
    "job.sh",
    "(until [ -s a.up ]; do sleep 0.1; done; kill -ALRM $PPID) &\nnode saver.mjs a\nexit",
  );
  await run("submit -- timeout --foreground 1h bash job.sh");
  await hasSaved("a");
});
