import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { Folder } from "../support/folder.js";
import { poolCommand } from "./pool-command.js";
import { startPostgres } from "./servers.mjs";
import { userPool } from "./user-pool.js";

const folder = new Folder();

test("a gang's new limit outlasts a killed scheduler, and a maximum ends a job", async () => {
  const postgres = await startPostgres();
  onTestFinished(() => postgres.remove());
  const { start, run, exit } = poolCommand(mkdtempSync(join(folder.path, "p")), {
    GANGER_DATABASE_URL: postgres.url,
  });
  const train = async () => JSON.parse(await run("jobs --json"))[0];
  const first = start("serve");
  for (const name of ["a", "b"]) start(`agent --name ${name} --cpus 1`);
  await run("submit --name train --members 2 --time 1h -- sleep 600");
  await expect.poll(train).toMatchObject({ state: "running" });
  await sleep(1100);
  expect(await exit(2, "extend train --time 1s")).toContain("counts from each member's start");
  expect(await run("extend train --time 2h")).toBe("");
  first.signal("SIGKILL");
  await first.exited;
  start("serve --max-time 2s");
  expect(await train()).toMatchObject({ state: "running", runTimeLimitMs: 7_200_000 });
  expect(await run("extend train --time 90m")).toContain("less time than before");
  await run("cancel train");
  expect(await exit(2, "submit --time 1h -- true")).toContain("maximum of 2s");
  const forgotten = start("submit --wait --name forgotten -- sleep 600");
  expect(await forgotten.exited).not.toBe(0);
  expect(forgotten.output).toMatch(/ends it after 2s.*pool's maximum run time of 2s/s);
  expect(await exit(2, "extend forgotten --time 1h")).toContain("already ended");
});

test("a limit that one run has passed changes no run of its array", async () => {
  const { run, exit, submit } = await userPool(folder, "--cpus 1");
  await submit("--name sweep --array 0-2 --time 1h", "sleep 600");
  await sleep(1100);
  expect(await exit(2, "extend sweep --time 1s")).toContain("counts from each member's start");
  const limits = async () => JSON.parse(await run("jobs --json")).map((job) => job.runTimeLimitMs);
  expect(await limits()).toEqual(Array(3).fill(3_600_000));
  await run("extend sweep --time 2h");
  expect(await limits()).toEqual(Array(3).fill(7_200_000));
});

test.each(["bash", "dash"])(
  "each form of a script for %s saves its checkpoint under timeout, and continues",
  async (shell) => {
    // These attempts fail within seconds, which would look like a broken machine.
    const { run, read, write } = await userPool(folder, "--cpus 8 --no-quarantine");
    // SIGALRM makes `timeout` expire, once the program is ready for it. Until `timeout` sleeps, it may
    // not know its child yet, and would exit without signalling it.
    write(
      "train",
      `#!/bin/bash
      [ -s $FORM.saved ] && exit
      trap 'trap "" TERM USR1; echo saving; sleep 1; echo weights > $FORM.saved; exit 1' TERM USR1
      until grep -q '^State:.S' /proc/$TIMER/status; do sleep 0.05; done
      kill -ALRM $TIMER
      while :; do sleep 0.2; done`,
    );
    write("inner.sh", "./train &\nwait");
    const forms = {
      foreground: "./train",
      background: "./train &\nwait",
      subshell: "(\n./train\ntrue\n) &\nwait",
      logged: "./train > log",
      called: `${shell} inner.sh`,
      preserved: "./train",
      signalled: "./train",
      wrapped: `timeout 1h ${shell} -c 'TIMER=$PPID ./train; true' || exit 1`,
      nested: `timeout 1h ${shell} -c 'TIMER=$PPID ./train; true' || exit`,
    };
    const ids = [];
    for (const [form, body] of Object.entries(forms)) {
      const script = `export FORM=${form} TIMER=$PPID\n${body}\necho $GANGER_ATTEMPT >> ${form}.done`;
      write(`${form}.sh`, `${script}\n`);
      const limit =
        {
          preserved: "timeout --preserve-status 1h ",
          signalled: "timeout --preserve-status -s USR1 1h ",
          nested: "",
          wrapped: "",
        }[form] ?? "timeout 1h ";
      ids.push((await run(`submit --time 2h --retries 1 -- ${limit}${shell} ${form}.sh`)).trim());
    }
    for (const id of ids) await run("wait", id);
    for (const form of Object.keys(forms))
      expect([read(`${form}.saved`), read(`${form}.done`)], form).toEqual(["weights\n", "2\n"]);
  },
);

test("the workers that a command leaves behind get SIGTERM, and time to save", async () => {
  const { exit, submit, read, write } = await userPool(folder);
  const save = "trap 'sleep 1; echo saved > $1; exit' TERM; touch $1.up";
  write("worker", `#!/bin/bash\n${save}\nwhile :; do sleep 0.1; done`);
  for (const code of [0, 1]) {
    const script = `./worker ${code} & until [ -e ${code}.up ]; do sleep 0.1; done; exit ${code}`;
    await exit(code, "wait", await submit("", script));
    expect(read(`${code}`)).toBe("saved\n");
  }
});
