import { describe, expect, test } from "vitest";
import { readArguments } from "../../src/cli/arguments.js";

describe("arguments", () => {
  test.each([
    { args: ["--help"], command: { kind: "help", about: undefined } },
    { args: ["simulate", "-h"], command: { kind: "help", about: "simulate" } },
    { args: ["--version"], command: { kind: "version" } },
    {
      args: ["simulate"],
      command: {
        kind: "simulate",
        workload: { file: undefined },
        settings: { text: "as-is" },
        seed: undefined,
        json: false,
        trace: undefined,
        report: undefined,
      },
    },
    {
      args: ["simulate", "x.yaml", "--json", "--trace", "t", "--seed=5", "--profile", "modern"],
      command: {
        kind: "simulate",
        workload: { file: "x.yaml" },
        json: true,
        trace: "t",
        report: undefined,
        settings: { text: "profile=modern", profile: "modern" },
        seed: 5,
      },
    },
    { args: ["kubernetes"], command: { schedulerName: "ganger" } },
    {
      args: ["kubernetes", "--scheduler-name=b,a", "--scheduler-name", "c", "--scheduler-name=b"],
      command: { schedulerName: "b", additionalSchedulerNames: ["a", "c"] },
    },
    { args: [], command: { kind: "help", about: undefined } },
    {
      args: ["--start-gate", "fit", "simulate", "--seed", "4294967295"],
      command: { kind: "simulate", settings: { startGate: "fit" }, seed: 4_294_967_295 },
    },
  ])("$args", ({ args, command }) => {
    const read = readArguments(args);
    expect(read.ok ? read.command : read.message).toMatchObject(command);
  });

  test.each([
    [["--json"], "missing command"],
    [["simulat"], "unknown command 'simulat'"],
    [["simulate", "a", "b"], "too many arguments for 'simulate'"],
    [["simulate", ""], "argument 'workload' is empty"],
    [["simulate", "--colour"], "unknown option '--colour'"],
    [["simulate", "--seed"], "option '--seed <n>' argument missing"],
    [["simulate", "--seed", "-1"], "--seed must be a whole number from 0 to 4294967295, not '-1'"],
    [["simulate", "--seed", "--json"], "option '--seed <n>' argument missing"],
    [["simulate", "--trace", "--json"], "option '--trace <file>' argument missing"],
    [["simulate", "--seed", "1", "--seed=2"], "--seed is given twice"],
    [["kubernetes", "--scheduler-name", "a,"], "--scheduler-name must be names such as"],
    [["simulate", "--json", "--json"], "--json is given twice"],
    [["simulate", "-x"], "unknown option '-x'"],
    [["simulate", "--profile"], "option '--profile <profile>' argument missing"],
    [["simulate", "--seed", "x"], "--seed must be a whole number from 0 to 4294967295, not 'x'"],
    [["simulate", "--seed=-1"], "--seed must be a whole number"],
    [["simulate", "--seed", "1.5"], "--seed must be a whole number"],
    [["simulate", "--seed", "4294967296"], "--seed must be a whole number"],
    [["simulate", "--profile", "new"], "--profile must be classic, modern or batch, not 'new'"],
    [["simulate", "--start-gate", "on"], "--start-gate must be off, quota or fit, not 'on'"],
    [["simulate", "--json=yes"], "unknown option '--json=yes'"],
    [["simulate", "--trace="], "option '--trace <file>' argument missing"],
  ])("%j is refused in one line", (args, message) => {
    const read = readArguments(args);
    expect(read.ok ? "" : read.message).toContain(message);
    expect(read.ok ? "" : read.message).not.toContain("\n");
  });
});
