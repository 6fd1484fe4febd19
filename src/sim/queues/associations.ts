import type { Resources } from "../../core/model/resources/resources.js";
import { textIn } from "../logs/cells.js";
import { findColumn } from "../logs/columns.js";
import { findHeader, foldName, type HeaderLine, openTable, type Row } from "../logs/csv.js";
import { isTotal } from "../logs/data-rows.js";
import { InputError } from "../logs/input-error.js";
import { nameOf } from "../logs/job-log.js";
import { parseTres } from "../logs/slurm/tres.js";
import { refuseRowsAbove } from "../logs/titles.js";
import { show } from "../scenario/messages.js";
import type { Bounds, QueueSource, SourceQueue } from "./source.js";

const command = "sacctmgr --parsable2 show associations cluster=NAME";
const limitColumns = ["grptres", "grpjobs", "maxjobs", "share", "fairshare"];
const parentColumns = ["parentname", "par name"];
const nameColumns = ["cluster", "account", "user", "partition", "id", "def qos"];
const known = [...limitColumns, ...parentColumns, ...nameColumns];

/** What one association sets, for an account or for one of its users. */
interface Limits {
  readonly max: Resources;
  readonly jobs: number | undefined;
  readonly jobsPerUser: number | undefined;
  readonly weight: number | undefined;
  readonly isBounded: boolean;
}

/** The header of the output of `sacctmgr show associations`, if that is what a text is. */
export function findAssociationHeader(text: string): HeaderLine | undefined {
  const header = findHeader(text, known);
  const isOurs = header && findColumn(header, "account") && findColumn(header, ...limitColumns);
  return isOurs ? header : undefined;
}

/** Reads one queue for each Slurm account, with the limits of its users. Throws `InputError`. */
export function readAssociations(text: string, header: HeaderLine, source: QueueSource): void {
  const table = openTable(text, header);
  const cell = (row: Row, ...names: readonly string[]): string => {
    const value = textIn(row, findColumn(table.header, ...names));
    if (!value.endsWith("+")) return value.normalize("NFKC");
    throw new InputError(`${show(value)} is cut off; run: ${command}`, row.line);
  };
  const count = (row: Row, ...names: readonly string[]): number | undefined => {
    const value = cell(row, ...names);
    if (/^\d{1,10}(?:\.0+)?$/.test(value)) return Number(value);
    if (/^(?:|-1|parent)$/i.test(value)) return undefined;
    throw new InputError(`${names[0]} must be a whole number, not ${show(value)}`, row.line);
  };
  refuseRowsAbove(table, (row) => {
    const hasNumber = ["Share", "Fairshare", "GrpJobs", "MaxJobs"].some((name) => count(row, name));
    return cell(row, "account") !== "" && (hasNumber || cell(row, "grptres").includes("="));
  });
  const accounts = new Map<string, SourceQueue>();
  const users = new Map<string, Map<string, Bounds>>();
  const clusters = new Set<string>();
  const readLimits = (row: Row, name: string): Limits => {
    const max = readTres(cell(row, "grptres"), row, (key) => source.omit(`GrpTRES ${key}`, name));
    const [jobs, jobsPerUser] = [count(row, "GrpJobs"), count(row, "MaxJobs")];
    const weight = count(row, "Share", "Fairshare");
    if (jobs === 0 || jobsPerUser === 0) source.omit("a limit of 0 jobs", name);
    if (/^parent$/i.test(cell(row, "Share", "Fairshare"))) source.omit("Share=parent", name);
    const isBounded = Object.keys(max).length > 0 || Boolean(jobs || jobsPerUser);
    return { max, jobs, jobsPerUser, weight, isBounded };
  };
  const usersOf = (name: string): Map<string, Bounds> => users.getOrInsert(name, new Map());
  const setAccount = (row: Row, name: string, { max, jobs, jobsPerUser, weight }: Limits): void => {
    const above = cell(row, ...parentColumns).toLowerCase();
    const parent = above === "root" ? undefined : above;
    accounts.set(name, { kind: "account", name, parent, max, maxApplications: jobs, weight });
    if (jobsPerUser) usersOf(name).set("*", { maxApplications: jobsPerUser });
  };
  const setUser = (user: string, name: string, { max, weight, ...limits }: Limits): void => {
    if ((weight ?? 1) !== 1) source.omit("the Share of users", name);
    const maxApplications = Math.min(limits.jobs || Infinity, limits.jobsPerUser || Infinity);
    if (limits.isBounded) usersOf(name).set(nameOf("user", user), { max, maxApplications });
  };
  table.forEachRow((row) => {
    const [name, user] = [cell(row, "account").toLowerCase(), cell(row, "user")];
    // A real account that is named like a total has a parent or a user in each of its rows.
    if (isTotal(row) && user + cell(row, ...parentColumns) === "")
      return source.omit("a row of totals", name);
    if (name === "" || row.fields.length < table.header.fields.filter(Boolean).length)
      throw new InputError(`is not a complete association; run: ${command}`, row.line);
    if (clusters.add(cell(row, "cluster")).size > 1)
      throw new InputError(`lists a second cluster; run: ${command}`, row.line);
    for (const column of unknownColumnsSetIn(row, table.header)) source.omit(column, name);
    const limits = readLimits(row, name);
    if (name !== "root") accounts.getOrInsert(name, { kind: "account", name });
    if (name === "root" || cell(row, "partition") !== "") {
      if (limits.isBounded) source.omit("limits of root or for one partition", name);
    } else if (user === "") setAccount(row, name, limits);
    else setUser(user, name, limits);
  });
  if (accounts.size === 0) throw new InputError("lists no account other than root");
  const isFlat = findColumn(table.header, ...parentColumns) === undefined && accounts.size > 1;
  for (const [name, account] of accounts) {
    source.add({ ...account, users: usersOf(name) });
    if (isFlat) source.omit("parent accounts, since there is no ParentName column", name);
  }
}

function unknownColumnsSetIn({ fields }: Row, header: Row): string[] {
  // `normal` is Slurm's default QOS, so it needs no warning.
  const isSet = (at: number): boolean => !/^(?:|normal)$/.test(fields[at]?.trim() ?? "");
  return header.fields.filter((column, at) => isSet(at) && !known.includes(foldName(column)));
}

function readTres(text: string, { line }: Row, omit: (key: string) => void): Resources {
  const amounts = text.split(",").flatMap((item) => {
    const [key = "", value = "-1"] = item.trim().split("=");
    if (key === "" || (value === "-1" && item.includes("="))) return [];
    const type = tresTypes.get(key.toLowerCase());
    const amount = parseTres(item.toLowerCase())?.get(type ?? "gpu");
    if (amount === undefined || !item.includes("="))
      throw new InputError(`GrpTRES must be like cpu=64,gres/gpu=8, not ${show(text)}`, line);
    if (type === undefined) omit(key);
    return type === undefined ? [] : [[type, amount]];
  });
  return Object.fromEntries(amounts);
}

const tresTypes: ReadonlyMap<string, string> = new Map([
  ["cpu", "vcore"],
  ["mem", "memory"],
  ["gres/gpu", "gpu"],
]);
