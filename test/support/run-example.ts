import assert from "node:assert/strict";
import * as childProcess from "node:child_process";
import http from "node:http";
import * as util from "node:util";
import * as fastCheck from "fast-check";
import * as immer from "immer";
import ts from "typescript";
import { onTestFinished, vi } from "vitest";
import * as constraints from "../../src/constraints/index.js";
import * as host from "../../src/host/index.js";
import * as ganger from "../../src/index.js";
import * as config from "../../src/protocol/config/index.js";
import * as protocol from "../../src/protocol/index.js";
import * as report from "../../src/report/index.js";
import * as sim from "../../src/sim/index.js";
import * as sqlite from "../../src/sqlite/index.js";
import * as arbitraries from "../../src/testing/arbitraries/index.js";
import * as testing from "../../src/testing/index.js";
import * as watch from "../../src/watch/index.js";
import * as wire from "../../src/wire/index.js";

const modules = {
  "fast-check": fastCheck,
  ganger,
  "ganger/config": config,
  "ganger/constraints": constraints,
  "ganger/host": host,
  "ganger/protocol": protocol,
  "ganger/report": report,
  "ganger/sim": sim,
  "ganger/sqlite": sqlite,
  "ganger/testing": testing,
  "ganger/testing/arbitraries": arbitraries,
  "ganger/watch": watch,
  "ganger/wire": wire,
  immer,
  "node:assert/strict": assert,
  "node:child_process": childProcess,
  "node:http": http,
  "node:util": util,
};

const AsyncFunction = (async () => {}).constructor as FunctionConstructor;

/** Runs an example of the documentation; returns the lines that it prints, now and later. */
export function runExample(text: string, exports: object = {}): string[] {
  const { outputText } = ts.transpileModule(text, {
    compilerOptions: { target: ts.ScriptTarget.ES2022, module: ts.ModuleKind.CommonJS },
  });
  const lines: string[] = [];
  const console = { log: (...words: unknown[]) => lines.push(words.join(" ")) };
  const find = (name: keyof typeof modules) => modules[name];
  // The errors of an example without a top-level `await` are thrown at once.
  const Program = /^(?!\s).*\bawait /m.test(text) ? AsyncFunction : Function;
  new Program("require", "exports", "console", outputText)(find, exports, console);
  return lines;
}

export const sleepImport = 'import { setTimeout as sleep } from "node:timers/promises";';

/** Runs an example that sleeps. On real timers, its output would depend on the machine's load. */
export async function runOnFakeTimers(text: string): Promise<string[]> {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  // Fake timers do not reach `node:timers/promises`.
  const sleep = "const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));";
  const lines = runExample(text.replace(sleepImport, sleep));
  await vi.advanceTimersByTimeAsync(60_000);
  return lines;
}
