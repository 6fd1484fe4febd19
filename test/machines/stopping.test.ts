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
  cpSync(join(import.meta.dirname, "programs"), pool.dir, { recursive: true });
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
      forwardedToTrap: `exec node launcher.cjs forwards ${shell} -c 'trap exit TERM; TRAIN; echo 1 > continued'`,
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

test.each([
  {
    kind: "a parent without a handler",
    forms: [
      "exec WRAP spawn NAME",
      "exec WRAP captures NAME",
      "exec WRAP feeds NAME",
      "exec node launcher.cjs forwards WRAP spawn NAME",
      "timeout 1h WRAP captures NAME",
      "trap exit TERM; timeout 1h WRAP spawn NAME & wait",
    ],
  },
  {
    kind: "a parent with a handler",
    forms: [
      "exec WRAP spawn+handler NAME",
      "exec WRAP fork+handler NAME",
      "exec WRAP forkserver+handler NAME",
      "exec WRAP executor+handler NAME",
      "BUSY=1 exec WRAP polls+handler NAME",
      "exec WRAP forwards NAME",
      // These are no wrappers, although they do not watch their children.
      "exec WRAP compute NAME",
      "exec WRAP upload NAME",
      "exec WRAP drives+handler NAME",
    ],
  },
  {
    kind: "torchrun or mpirun",
    forms: [
      "exec WRAP pt_elastic NAME",
      "WRAP prterun NAME",
      "exec node launcher.cjs forwards WRAP pt_elastic NAME",
      "trap 'kill $!; wait; exit' TERM; WRAP pt_elastic NAME & wait",
      "exec WRAP mpiexec.hydra NAME sh -c 'WRAP train NAME; exit'",
    ],
  },
])("so does a Python program below $kind", async ({ forms }) => {
  const { submit, run, read, isUp, hasSaved, dir, server } = await start();
  for (const [i, form] of forms.entries()) {
    const script = form.replaceAll("WRAP", "python3 wrapped.py").replaceAll("NAME", `${i}`);
    await submit("--name train", `${script}\necho ${i} > continued`);
  }
  for (const i of forms.keys()) await isUp(`${i}`);
  await run("cancel train");
  for (const i of forms.keys()) await hasSaved(`${i}`);
  await expect.poll(() => processesIn(dir)).toEqual([`${server.pid}`]);
  expect(read("continued")).toBe("");
});

test("a trap runs at once beside a timeout whose program ignores SIGTERM", async () => {
  const { run, read, write } = await start();
  write("program", "trap '' TERM; echo 1 > up; until [ -e stop ]; do sleep 0.1; done");
  write("job.sh", "trap 'touch stop; wait; echo 1 > trapped' TERM; timeout 1h sh program & wait");
  const id = (await run("submit -- bash job.sh")).trim();
  await expect.poll(() => read("up")).toBe("1\n");
  await run("cancel", id);
  await expect.poll(() => read("trapped")).toBe("1\n");
});

test("a paused wrapper ends with its member if the supervisor is killed", async () => {
  const { submit, run, read, exit, dir, server } = await start();
  const program = `trap 'echo 1 > signalled' TERM; echo 1 > up; while :; do sleep 0.1; done`;
  const id = await submit("", `echo $PPID > supervisor; (${program}); exit`);
  await expect.poll(() => read("up")).toBe("1\n");
  await run("cancel", id);
  await expect.poll(() => read("signalled")).toBe("1\n");
  process.kill(Number(read("supervisor")), "SIGKILL");
  await exit(1, "wait", id);
  await expect.poll(() => processesIn(dir)).toEqual([`${server.pid}`]);
});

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
