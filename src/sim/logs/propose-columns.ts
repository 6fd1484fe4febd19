import { show } from "../scenario/messages.js";
import { type Columns, findColumn } from "./columns.js";
import { findHeader, foldName, openTable, type Row } from "./csv.js";
import { InputError } from "./input-error.js";

/** Common column names of each field, best first. */
const commonNames = Object.entries({
  submit: "submit submit_time submitted submitted_at submission_time created created_at timestamp",
  start: "start start_time started started_at",
  end: "end end_time ended_at finished finished_at",
  run: "run run_time runtime duration elapsed seconds",
  wait: "wait wait_time waittime waiting_time queue_wait queue_time queued_wait",
  limit: "limit time_limit timelimit wallclock_req wall_time walltime wallclock requested_time",
  gpu: "gpu gpus gpu_num num_gpu num_gpus gpu_count",
  vcore: "cpu cpus cores processors cpu_num num_cpus",
  queue: "queue team project account vc",
  user: "user username",
}).map(([field, names]) => [field, withVariants(field, names.split(" "))] as const);

/** Requests also appear as in `gpus_req` or `alloc_cpus`, and durations as in `wait_s`. */
function withVariants(field: string, names: readonly string[]): string[] {
  const words = [
    ...(["gpu", "vcore", "limit"].includes(field)
      ? ["req", "requested", "alloc", "allocated"]
      : []),
    ...(["run", "wait", "limit"].includes(field) ? ["s", "sec", "seconds"] : []),
  ];
  return names.concat(...words.flatMap((w) => names.map((it) => [`${it}_${w}`, `${w}_${it}`])));
}

/** Warns of recorded waits and limits that a mapping leaves out, since no error would show that. */
export function warnOfUnmapped(header: Row, columns: Columns): string[] {
  const used = new Set([...columns.values()].map((source) => foldName(source.split(":")[0] ?? "")));
  return commonNames.flatMap(([field, names]) => {
    const matters = field === "limit" || (field === "wait" && !columns.has("start"));
    const name = findColumn(header, ...names.filter((each) => !used.has(each)))?.name;
    const advice = `the column ${name} is not read; to use it, add ${field}=${name} to --columns`;
    return matters && name && !columns.has(field) ? advice : [];
  });
}

/** The error for a table without a mapping: it lists the columns and proposes one. */
export function unmappedTableError(text: string): InputError {
  const expected = commonNames.flatMap(([, names]) => names);
  const { header, separator } = openTable(text, findHeader(text, expected));
  const found = new Map(
    commonNames.map(([field, names]) => [field, findColumn(header, ...names)?.name]),
  );
  const isRequired = (field: string): boolean =>
    field === "submit" ||
    (field === "run" && !(found.get("start") && found.get("end"))) ||
    (field === "gpu" && !found.get("vcore"));
  const pairs = [...found].flatMap(([field, name]) =>
    name || isRequired(field) ? `${field}=${name ?? "COLUMN"}` : [],
  );
  const slurm = separator === "|" ? ", or run sacct without --noheader" : "";
  const columns = header.fields.filter(Boolean).slice(0, 40).map(show).join(", ");
  return new InputError(
    `unknown header; map it with --columns ${pairs.join(",")}${slurm}; its columns are ${columns}`,
    header.line,
  );
}
