import { expect, test } from "vitest";
import { clientOf } from "../../src/bullmq/client.js";
import { parseArray, renderIndexes } from "../../src/cli/pool/job-array.js";
import { listHints, refuseInput } from "../../src/cli/pool/submit-hints.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
folder.file("job.sh", "#!/bin/bash\n#SBATCH --gres=gpu:2\n#SBATCH -t 10\ntrue\n");
folder.file("windows.sh", "\ufeff#SBATCH\t--gres=gpu:2\r\ntrue\r\n");
folder.file("plain.sh", "##SBATCH --gres=gpu:2\necho '#SBATCH '\n");

test.each([
  ["0-999", "0-999"],
  ["17, 3", "3,17"],
  ["1-3,2-5,007", "1-5,7"],
  ["0-25:10", "0,10,20"],
])("--array %s means %s", (text, expected) => {
  expect(renderIndexes(parseArray(text).indexes)).toBe(expected);
});

test.each([
  ["0-4%2", [0, 1, 2, 3, 4], 2],
  ["7,0-4:2 % 10", [0, 2, 4, 7], 10],
  ["0-1%0", [0, 1], undefined],
])("--array %j has its limit", (text, indexes, limit) => {
  expect(parseArray(text)).toEqual({ indexes, limit });
});

test.each([
  ...["5-1", "1,", "-3", "0-9:0", "0-9%", "%2", "0-9%2%3", "0-9%2,12", "0-9%-1", "1e3"].map(
    (text) => [`submit --array ${text} -- x`, "--array must be"],
  ),
  ["submit --array 0-999999999 -- x", "at most 1000 runs"],
  ["extend train", "--time"],
  ["extend train --time 0s", "--time"],
  ["extend train --time +2h", "the whole limit"],
  ["serve --max-time 3", "--max-time"],
  ["priority train high", "the priority must be a whole number"],
  ["serve --fair-share --queues queues.yaml", "cannot be used with --queues"],
])("ganger pool %s is refused", (line, message) => {
  expect(ganger("pool", ...line.split(" "))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(message),
  });
});

test.each([
  ["python train.py", {}, ["--own-workers"]],
  ["/venv/bin/python3.12 -m train", {}, ["--own-workers"]],
  ["./train.py", {}, ["--own-workers"]],
  ["python train.py", { each: { gpu: 1 } }, []],
  ["python train.py", { env: { GANGER_OWN_WORKERS: "1" } }, []],
  ["python -m torch.distributed.run train.py", {}, []],
  ["torchrun train.py", {}, []],
  ["./job.sh", {}, ["#SBATCH"]],
  ["bash -o pipefail job.sh", {}, ["#SBATCH"]],
  ["sh windows.sh", {}, ["#SBATCH"]],
  ["srun train", {}, ["srun"]],
  ["env CUDA_VISIBLE_DEVICES=1 train", {}, ["CUDA_VISIBLE_DEVICES"]],
  ["sh -c run$SLURM_JOB_ID", {}, ["SLURM_JOB_ID"]],
  ["train", { env: { "ALL,seed": "3" } }, ["no list"]],
  ["train", { env: { SEED: "3,RATE2=1" } }, ["no list"]],
  ["train", { env: { LAYERS: "1,2", OPTIONS: "a=1,b=2" } }, []],
  ["sh plain.sh . /dev/zero", {}, []],
])("the hints for %s with %o are %o", (line, more, expected) => {
  const job = { data: line.split(" "), each: { gpu: 2 }, cwd: folder.path, ...more };
  expect(listHints(job, {})).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each([
  "bash",
  "/bin/sh -ex",
  "bash -euo pipefail",
  "bash --login",
  "sh -",
  "sh -s a",
  "bash -es -- --fast",
  "bash /dev/stdin a",
  "python",
  "/venv/bin/python3.12 -u - --seed 3",
  "node",
  "perl -",
])("%s is refused, because it would read its script from the input", (line) => {
  expect(() => refuseInput(line.split(" "))).toThrow("would run nothing");
});

test.each([
  "bash - job.sh",
  "bash -eo pipefail job.sh",
  "bash -s -c true",
  "sh -ec true",
  "sh job.sh -s a",
  "bash --version",
  "python -V",
  "python -mtrain",
  "python -u train.py -",
  "ssh",
  "nodetool",
])("%s needs no input", (line) => {
  expect(() => refuseInput(line.split(" "))).not.toThrow();
});

test.each([
  "drainMachine",
  "reopenMachine",
  "removeMachine",
  "cancel",
  "setPriority",
  "setRunTimeLimit",
])("%s says that it may take effect after its timeout", async (method) => {
  const silent = { call: (_, timeout) => Promise.reject(new Error(timeout.message)) };
  await expect(clientOf(silent, 1000, () => {})[method]("a", 1)).rejects.toThrow(
    "may yet take effect",
  );
});

test.each([
  [`echo \${rates[$SLURM_ARRAY_TASK_ID]}`, ["reads SLURM_ARRAY_TASK_ID,"]],
  ["cd $SLURM_SUBMIT_DIR; n=$((SLURM_NTASKS + 1))", ["SLURM_SUBMIT_DIR, SLURM_NTASKS"]],
  ["SLURM_ARRAY_TASK_ID=$GANGER_ARRAY_INDEX\necho $SLURM_ARRAY_TASK_ID", []],
  ["# srun $SLURM_JOB_ID\necho no srun here # CUDA_VISIBLE_DEVICES=0", []],
  [`#SBATCH -c 1\nSEED=\${SEED:-42}\necho $HOME $GIVEN $UNKNOWN`, ["#SBATCH", /add --env SEED$/]],
  ["#SBATCH -c 1\nSEED=1\necho $SEED", ["#SBATCH"]],
  ['echo "SLURM_ARRAY_TASK_ID=" $SLURM_ARRAY_TASK_ID', ["SLURM_ARRAY_TASK_ID"]],
  ['[ -n "$SLURM_ARRAY_TASK_ID" ] || SLURM_ARRAY_TASK_ID=0', ["SLURM_ARRAY_TASK_ID"]],
  ['train --name "run #1" --seed $SLURM_PROCID', [/SLURM_PROCID.*RANK/]],
  [`train \${1:-$SLURM_JOB_ID} $((n-SLURM_NTASKS))`, ["SLURM_JOB_ID, SLURM_NTASKS"]],
  ['#SBATCH -c 1\nif [ -z "$SEED" ]; then SEED=1; fi', ["#SBATCH", "--env SEED"]],
  [`#SBATCH -c 1\n: \${SEED=4}`, ["#SBATCH", "--env SEED"]],
  ["/usr/bin/time -v timeout 23h srun train", ["srun"]],
  ['launch="srun --mpi=pmix"', ["srun"]],
  ["hosts=$(/usr/bin/srun hostname)", ["srun"]],
  ["tail srun.log", []],
  [`export CUDA_VISIBLE_DEVICES=\${GPU:-0}`, ["CUDA_VISIBLE_DEVICES"]],
  [`for g in \${CUDA_VISIBLE_DEVICES//,/ }; do CUDA_VISIBLE_DEVICES=$g train & done`, []],
  ["srun python train.py\ndate", ["srun"]],
  ["cd runs && time A=1 srun train", ["srun"]],
  ['export CUDA_VISIBLE_DEVICES="0,1"', ["CUDA_VISIBLE_DEVICES"]],
  ["echo CUDA_VISIBLE_DEVICES=$CUDA_VISIBLE_DEVICES", []],
])("the hints for the script %j are %o", (code, expected) => {
  for (const lineEnd of ["\n", "\r\n"]) {
    folder.file("sweep", `#!/usr/bin/env bash\n${code}\n`.replaceAll("\n", lineEnd));
    const job = {
      data: ["timeout", "1h", "./sweep"],
      each: {},
      cwd: folder.path,
      env: { GIVEN: "secret" },
    };
    const hints = listHints(job, { SEED: "secret", HOME: "secret", GIVEN: "secret" });
    expect(hints).toEqual(expected.map((text) => expect.stringMatching(text)));
    expect(hints.join()).not.toContain("secret");
  }
});
