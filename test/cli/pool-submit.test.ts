import { expect, test } from "vitest";
import { clientOf } from "../../src/bullmq/client.js";
import { parseIndexes, renderIndexes } from "../../src/cli/pool/job-array.js";
import { listHints } from "../../src/cli/pool/submit-hints.js";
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
  expect(renderIndexes(parseIndexes(text))).toBe(expected);
});

test.each([
  ...["5-1", "1,", "-3", "0-9:0", "0-9%2", "1e3"].map((text) => [
    `submit --array ${text} -- x`,
    "--array must be",
  ]),
  ["submit --array 0-999999999 -- x", "at most 1000 runs"],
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
  ["sh plain.sh . /dev/zero", {}, []],
])("the hints for %s with %o are %o", (line, more, expected) => {
  const job = { data: line.split(" "), each: { gpu: 2 }, cwd: folder.path, ...more };
  expect(listHints(job, {})).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each(["drainMachine", "reopenMachine", "removeMachine", "cancel", "setPriority"])(
  "%s says that it may take effect after its timeout",
  async (method) => {
    const silent = { call: (_, timeout) => Promise.reject(new Error(timeout.message)) };
    await expect(clientOf(silent, 1000, () => {})[method]("a", 1)).rejects.toThrow(
      "may yet take effect",
    );
  },
);
