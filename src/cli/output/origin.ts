import { basename } from "node:path";
import { optional } from "../../core/base/optional.js";
import { shellWord } from "../../protocol/shell-word.js";
import type { Origin } from "../../report/page/page-data.js";
import type { Options } from "../options.js";

/** These options do not change a page. */
const ignored: readonly string[] = ["report", "out", "trace", "csv", "json", "force", "threads"];

/** The input of a command, and a command line that writes the same page to report.html. */
export function originOf(name: string, { positionals, flags, texts }: Options): Origin {
  const input = name === "compare" ? (texts.get("workload") ?? texts.get("from")) : positionals[0];
  const options = [
    ...[...texts].flatMap(([key, value]) => {
      if (ignored.includes(key)) return [];
      return value.startsWith("-") ? `--${key}=${value}` : [`--${key}`, value];
    }),
    ...[...flags].flatMap((key) => (ignored.includes(key) ? [] : `--${key}`)),
    ...(name === "report" ? [] : ["--report", "report.html"]),
  ];
  const words = positionals.some((word) => word.startsWith("-"))
    ? [...options, "--", ...positionals]
    : [...positionals, ...options];
  return {
    ...optional("input", input && basename(input)),
    command: ["npx", "ganger", name, ...words].map(shellWord).join(" "),
  };
}
