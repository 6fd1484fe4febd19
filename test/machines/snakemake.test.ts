import { describe, expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { recipe, workflowPool } from "./workflow-pool.js";

const folder = new Folder();
const snakefile = `
rule second:
    input: "a"
    output: "b"
    shell: "cat a a > b"
rule first:
    output: "a"
    shell: "echo 1 > a"
rule broken:
    output: "c"
    shell: "exit 3"
rule endless:
    output: "d"
    shell: "echo 1 > started; sleep 600"
`;

describe.each(["--cluster-sync", "--cluster-status"])("Snakemake with %s", (flag) => {
  async function start(rule: string, time = "8h") {
    const pool = await workflowPool(folder);
    pool.write("Snakefile", snakefile);
    return { ...pool, run: pool.shell(`${recipe(flag).replace("8h", time)} ${rule}`) };
  }

  test("completes a workflow", async () => {
    const { run, read, states } = await start("second");
    expect(await run.exited, run.stderr).toBe(0);
    expect([read("b"), await states()]).toEqual(["1\n1\n", ["succeeded", "succeeded"]]);
  });

  test.each([
    ["a failing rule", "broken", "8h"],
    ["a job past its --time", "endless", "2s"],
  ])("reports %s", async (_, rule, time) => {
    const { run, states } = await start(rule, time);
    expect(await run.exited, run.stderr).toBe(1);
    expect(run.stderr).toContain(`Error in rule ${rule}`);
    expect(await states()).toEqual(["failed"]);
  });

  test("cancels its job on Ctrl-C", async () => {
    const { run, read, states } = await start("endless");
    await expect.poll(() => read("started")).not.toBe("");
    run.signal("SIGINT");
    await run.exited;
    await expect.poll(states).toEqual(["cancelled"]);
  });
});
