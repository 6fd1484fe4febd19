import { expect, test } from "vitest";
import { readArguments } from "../../src/cli/arguments.js";
import { ganger } from "../support/cli.js";

test.each([
  ["nope", "unknown command 'pool nope' (see ganger pool --help)"],
  ["submit", "missing required argument 'command'"],
  ["submit python train.py --gpus 2", "put the options first, then --"],
  ["submit --gpus 1.5 -- x", "--gpus must be a whole number"],
  ["submit --memory 4000 -- x", "--memory must be a size"],
  ["submit --time 8:00:00 -- x", "--time must be a duration"],
  ["submit --env NO_SUCH_VARIABLE -- x", "'NO_SUCH_VARIABLE' is not set"],
  ["submit --selector a100 -- x", "--selector must be key=value"],
  ["jobs --state pending", "--state must be waiting"],
  ["serve --gpus 2 --database postgres://u:secret@db", "give --gpus to ganger pool agent"],
  ["jobs --database mysql://u:secret@db", "must be a postgres:// URL"],
  ["jobs --database postgres://u:1/secret@db", "write / as %2F"],
  ["jobs --url=postgres://u:secret@db?password=secret", "unknown option"],
  ["postgres://u:secret@db", "unknown command"],
])("ganger pool %s is refused", (line, message) => {
  const { code, stderr } = ganger("pool", ...line.split(" "));
  expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
  expect(stderr).not.toContain("secret");
});

test("everything after -- belongs to the job", () => {
  const data = ["x", "--help", "--gpus", "", "--", "jobs"];
  expect(
    readArguments([
      "pool",
      "submit",
      "--priority",
      "-1",
      "--env",
      "A=1,B=2",
      "--env",
      "C=",
      "--",
      ...data,
    ]),
  ).toMatchObject({
    command: { job: { data, priority: -1, env: { A: "1,B=2", C: "" } } },
  });
});

test("--service marks the job", () => {
  expect(readArguments(["pool", "submit", "--service", "--", "x"])).toMatchObject({
    command: { job: { service: true } },
  });
});
