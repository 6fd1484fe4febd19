interface OutputFormat {
  /** What messages call it. */
  readonly name: string;
  /** Matches the start of such a file, as any release wrote it. */
  readonly start: RegExp;
  /** Advice for a user who mistook the output option for an input. */
  readonly hint?: string;
}

/** A kind of file that a command writes. */
export type OutputKind =
  "report" | "playground" | "trace" | "result" | "csv" | "junit" | "snapshot";

const simulateHint = "to read a workload, use ganger simulate FILE";

/** How to recognise an earlier output of each kind, which may be replaced without `--force`. */
export const outputFormats: Readonly<Record<OutputKind, OutputFormat>> = {
  report: {
    name: "report",
    start: /^<!doctype html>.{0,2000}<title>ganger report<\/title>/s,
    hint: simulateHint,
  },
  playground: {
    name: "playground",
    start: /^<!doctype html>.{0,2000}<title>ganger playground<\/title>/s,
  },
  trace: {
    name: "trace",
    start:
      /^\{("calendarStartAt":-?\d+,)?("choices":\{[^{}]*\},)?"config":\{"(checksum|partitions)":/,
    hint: simulateHint,
  },
  result: { name: "result", start: /^\{"format":"ganger-result",/, hint: simulateHint },
  csv: {
    name: "job table",
    start: /^settings,seed,job,queue,user,gang,members,amount,outcome,/,
    hint: "to read a workload, use --workload FILE, or ganger simulate FILE",
  },
  junit: {
    name: "JUnit file",
    start: /^<\?xml [^>]*>\n<testsuites tests="\d+" failures="\d+">\n {2}<testsuite /,
  },
  snapshot: { name: "snapshot", start: /^\{"snapshot":\{"format":/ },
};
