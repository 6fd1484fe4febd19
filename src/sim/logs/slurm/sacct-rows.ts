import type { Row, Table } from "../csv.js";
import { isRemark } from "../data-rows.js";
import { InputError } from "../input-error.js";

/** Columns whose text can contain the separator. sacct does not quote or escape it. */
const freeText = /^(?:JobName|Constraints|SubmitLine|WorkDir|Extra|Std\w+|\w*Comment)$/i;
const commaLists = /TRES|GRES|^(?:NodeList|Flags)$/i;
const multiLine = /^(?:SubmitLine|Extra|\w*Comment)$/i;

/** The form of each column that is read. These anchor the fields of a row with extra separators. */
const forms: readonly (readonly [name: RegExp, value: RegExp])[] = [
  [/^JobID(?:Raw)?$/i, /^\d\S*$/],
  [/^(?:Submit|Eligible|Start|End)$/i, /^(?:\d[\d:T /.+-]{8,}|Unknown|None)$/],
  [/^Elapsed$/i, /^(?:[\d-]+:[\d:.]+|INVALID)$/],
  [/^Timelimit(?:Raw)?$/i, /^(?:[\d:-]*|UNLIMITED|Partition_Limit|INVALID)$/],
  [/^(?:(?:Alloc|Req|N)(?:CPUS|Nodes)|ElapsedRaw)$/i, /^[\d.]+[KM]?$/],
  [/^ReqMem$/i, /^(?:[\d.]+[KMGTP]?[cn?]?)?$/],
  [/^(?:Alloc|Req)TRES$/i, /^(?:(?:billing|cpu)=.*=\w[\w.]*|\w+=\w+|)$/],
  [/^State$/i, /^[A-Z_]+(?: by \d+)?$/],
  [/^(?:Partition|User|Account)$/i, /^\S*$/],
];

/** Bounds the search in `align`. */
const maxFields = 500;

interface Slot {
  readonly isFree: boolean;
  readonly form: RegExp | undefined;
}

/** Restores the rows of sacct whose free text contains separators or line breaks. */
export function withRepairedRows(table: Table): Table {
  const { separator } = table;
  const names = table.header.fields;
  const isFree = (name: string): boolean =>
    freeText.test(name) || (separator === "," && commaLists.test(name));
  if (separator === "" || !names.some(isFree)) return table;
  const slots = names.map((name) => ({
    isFree: isFree(name),
    form: forms.find(([pattern]) => pattern.test(name))?.[1],
  }));
  const repair = ({ line, fields }: Row): Row => {
    const [early, late] = [true, false].map((greedy) => align(fields, slots, separator, greedy));
    const agree = slots.every(({ form }, at) => form === undefined || early?.[at] === late?.[at]);
    if (early !== undefined && agree) return { line, fields: early };
    const remedy =
      separator === "|" ? `without ${names.filter(isFree).join(", ")}` : "without --delimiter";
    const counts = `has ${fields.length} fields, the header ${names.length}`;
    throw new InputError(`${counts}; run sacct --parsable2 ${remedy}`, line);
  };
  const joined = names.some((name) => multiLine.test(name)) ? withJoinedLines(table, slots) : table;
  return {
    ...table,
    forEachRow: (visit) =>
      joined.forEachRow((row) => visit(row.fields.length > names.length ? repair(row) : row)),
  };
}

/** Appends a line to the previous row if that row ends in free text and the line starts no job. */
function withJoinedLines(table: Table, slots: readonly Slot[]): Table {
  const names = table.header.fields;
  const firstBreak = names.findIndex((name) => multiLine.test(name));
  const endsInText = multiLine.test(names.at(-1) ?? "");
  const continues = (previous: Row, { fields }: Row): boolean => {
    const { length } = previous.fields;
    if (length <= firstBreak || length > maxFields || isRemark(previous)) return false;
    if (fields.length >= names.length) return false;
    if (length < names.length || !align(previous.fields, slots, table.separator, true)) return true;
    const startsJob =
      fields.length > 1 && fields.every((text, at) => slots[at]?.form?.test(text) ?? true);
    return endsInText && !startsJob;
  };
  return {
    ...table,
    forEachRow: (visit) => {
      let open: Row | undefined;
      table.forEachRow((row) => {
        if (open !== undefined && continues(open, row)) {
          // The rest of the broken field is dropped: no free text is simulated.
          open = { line: open.line, fields: [...open.fields, ...row.fields.slice(1)] };
          return;
        }
        if (open !== undefined) visit(open);
        open = row;
      });
      if (open !== undefined) visit(open);
    },
  };
}

/**
 * Gives the surplus fields to the free-text slots so that every other slot has its form.
 *
 * @param greedy  whether earlier slots take as many fields as possible, or as few
 */
function align(
  fields: readonly string[],
  slots: readonly Slot[],
  separator: string,
  greedy: boolean,
): string[] | undefined {
  if (fields.length > maxFields) return undefined;
  const failed = new Set<number>();
  const fill = (at: number, from: number): string[] | undefined => {
    const slot = slots[at];
    if (slot === undefined) return from === fields.length ? [] : undefined;
    if (failed.has(at * maxFields + from)) return undefined;
    const surplus = slot.isFree ? fields.length - from - (slots.length - at) : 0;
    for (let step = 0; step <= surplus; step += 1) {
      const to = from + 1 + (greedy ? surplus - step : step);
      const text = fields.slice(from, to).join(separator);
      const rest = (slot.form?.test(text) ?? true) ? fill(at + 1, to) : undefined;
      if (rest !== undefined) return [text, ...rest];
    }
    failed.add(at * maxFields + from);
    return undefined;
  };
  return fill(0, 0);
}
