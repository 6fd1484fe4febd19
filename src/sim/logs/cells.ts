import type { Millis } from "../../core/base/time.js";
import { readQuantity } from "../../kubernetes/objects/parsing/read-quantity.js";
import { show } from "../scenario/messages.js";
import type { Column } from "./columns.js";
import type { Row, Table } from "./csv.js";
import { type DateOrder, findDateOrder, parseDate } from "./dates.js";
import { InputError } from "./input-error.js";
import { once } from "./job-log.js";
import {
  type DecimalMark,
  findDecimalMark,
  parseClock,
  plainNumber,
  splitUnit,
  timeUnits,
} from "./numbers.js";

const unknown = /^(?:-1(?:\.0)?|-|unknown|none|null|nan|#?n\/a|\\N)$/i;
/** Missing values of R, pandas and Slurm. These could also be the name of a user or team. */
const unknownNumber = /^(?:NA|NaT|<NA>|INVALID)$/;

/** The unit of a Unix timestamp that is at least this large. 1e11 seconds is the year 5138. */
const epochUnits = [
  [1e17, "ns"],
  [1e14, "us"],
  [1e11, "ms"],
] as const;

/** The text of a cell; empty if the column is absent or the value is unknown. */
export function textIn(row: Row, column: Column | undefined): string {
  if (column === undefined) return "";
  const text = column.index === -1 ? column.name : (row.fields[column.index] ?? "").trim();
  return unknown.test(text) ? "" : text;
}

/** The error for a cell that is not what its column needs. */
export function cellError(row: Row, column: Column, expected: string, remedy = ""): InputError {
  const { field, name, index } = column;
  const found = `${show(row.fields[index] ?? name)} (column ${show(name)})`;
  const advice = remedy === "" ? "" : `; ${remedy}`;
  return new InputError(`${field} must be ${expected}, not ${found}${advice}`, row.line);
}

/**
 * Reads typed values from the cells of one table. Each method returns undefined for an absent
 * column or an unknown value, and throws for an invalid one. An ambiguous number or date is
 * resolved by the other cells of the table.
 */
export class Cells {
  readonly warnings = new Set<string>();
  private readonly marks = new Map<Column, readonly DecimalMark[]>();
  private readonly orders = new Map<Column, readonly DateOrder[]>();

  /** @param numeric  the columns that hold numbers or dates */
  constructor(
    private readonly table: Table,
    private readonly numeric: readonly Column[],
  ) {}

  number(row: Row, column: Column | undefined): number | undefined {
    const text = valueIn(row, column);
    // Here -1 is a value: a priority, for example.
    if (column === undefined || text === "") {
      return Number(row.fields[column?.index ?? -1]) === -1 ? -1 : undefined;
    }
    const value = Number(this.plain(text, row, column));
    if (!Number.isFinite(value)) throw cellError(row, column, "a number");
    return value;
  }

  integer(row: Row, column: Column | undefined): number | undefined {
    const value = this.number(row, column);
    if (column === undefined || value === undefined || Number.isSafeInteger(value)) return value;
    throw cellError(row, column, "an integer");
  }

  /** @param clockUnit  the unit of the first part of `01:30`, if the format defines it */
  duration(row: Row, column: Column | undefined, clockUnit = ""): Millis | undefined {
    const text = valueIn(row, column);
    if (column === undefined || text === "") return undefined;
    const [digits, unit] = splitUnit(text);
    const number = this.plain(digits, row, column);
    const value =
      number === undefined
        ? parseClock(text, column.unit || clockUnit)
        : millisOf(Number(number), unit || column.unit);
    if (value !== undefined) return value;
    const { field, name } = column;
    const remedy = /^\d+:\d\d$/.test(text)
      ? `write ${field}=${name}:h for HH:MM or ${field}=${name}:m for MM:SS`
      : unitRemedy(column);
    throw cellError(row, column, "a time such as 90 (seconds), 1h30m or 01:30:00", remedy);
  }

  timestamp(row: Row, column: Column | undefined): Millis | undefined {
    const text = valueIn(row, column);
    if (column === undefined || text === "") return undefined;
    const number = this.plain(text, row, column);
    const value =
      number === undefined
        ? parseDate(text, () => this.dateOrder(row, column))
        : millisOf(Number(number), column.unit || this.epochUnit(Number(number), column));
    if (value !== undefined) return value;
    const expected = "seconds, or a date such as 2026-01-31 08:30:00";
    throw cellError(row, column, expected, unitRemedy(column));
  }

  /** An amount of the column's resource in the scheduler's units. It can be fractional. */
  amount(row: Row, column: Column): number | undefined {
    const text = valueIn(row, column);
    if (text === "") return undefined;
    const [digits, unit] = splitUnit(text);
    const number = this.plain(digits, row, column) ?? digits;
    const suffix = (unit || column.unit)
      .replace(/^([kmgtp]?)(i?)b$/i, (_, p: string, i: string) => p.toUpperCase() + (i && "i"))
      .replace(/^K$/, "k");
    const quantity = `${suffix !== "" && /e/i.test(number) ? Number(number) : number}${suffix}`;
    const whole = readQuantity(quantity, column.field === "vcore" ? 3 : 0);
    if (whole === undefined) throw cellError(row, column, "an amount such as 4, 500m or 16Gi");
    if (column.field === "vcore" || column.field === "memory") return whole;
    return (readQuantity(quantity, 3) ?? whole * 1000) / 1000;
  }

  private plain(text: string, row: Row, column: Column): string | undefined {
    return plainNumber(text, () => {
      const { separator } = this.table;
      const hasPoint = text.includes(".");
      if (column.index === -1 || (hasPoint && separator === ",")) return ".";
      const [mark, other] = once(this.marks, column, () =>
        this.evidence(column, (cell) => findDecimalMark(splitUnit(cell)[0])),
      );
      if (mark !== undefined && other === undefined) return mark;
      if (!hasPoint) {
        const remedy = `write ${text.replace(",", "")} or ${text.replace(",", ".")}`;
        throw cellError(row, column, "an unambiguous number", remedy);
      }
      if (separator === ";") {
        const remedy = "remove the points if they separate thousands";
        this.warnings.add(`column ${show(column.name)} is read with decimal points; ${remedy}`);
      }
      return ".";
    });
  }

  private dateOrder(row: Row, column: Column): DateOrder {
    const { field, name } = column;
    for (const { unit } of [column, ...this.numeric]) {
      if (unit === "dmy" || unit === "mdy") return unit;
    }
    const [order, other] = once(this.orders, column, () => this.evidence(column, findDateOrder));
    if (order !== undefined && other === undefined) return order;
    const remedy = `write ${field}=${name}:dmy if the day comes first, else ${field}=${name}:mdy`;
    throw cellError(row, column, "an unambiguous date", remedy);
  }

  /** The notations that the cells of a column prove, or else those of the other columns. */
  private evidence<Notation>(
    column: Column,
    prove: (text: string) => Notation | undefined,
  ): Notation[] {
    const [own, others] = [new Set<Notation>(), new Set<Notation>()];
    const columns = [column, ...this.numeric].filter(({ index }) => index !== -1);
    this.table.forEachRow((row) => {
      for (const each of columns) {
        const notation = prove(valueIn(row, each));
        if (notation !== undefined) (each === column ? own : others).add(notation);
      }
    });
    return [...(own.size > 0 ? own : others)];
  }

  private epochUnit(value: number, { field, name }: Column): string {
    const unit = epochUnits.find(([least]) => value >= least)?.[1];
    if (unit === undefined) return "";
    const reading = `it is read as ${field}=${name}:${unit}`;
    this.warnings.add(`column "${name}" is too large for seconds; ${reading}`);
    return unit;
  }
}

/** The text of a number or date, with no-break spaces and full-width digits made plain. */
/** The text of a cell that holds a number or a time; empty if the value is unknown. */
export function valueIn(row: Row, column: Column | undefined): string {
  const text = textIn(row, column);
  return unknownNumber.test(text) ? "" : text.normalize("NFKC");
}

function millisOf(number: number, unit: string): Millis | undefined {
  const millis = Math.round(number * (timeUnits.get(unit) ?? Number.NaN));
  return millis >= 0 && Number.isFinite(millis) ? millis : undefined;
}

function unitRemedy({ unit }: Column): string {
  const isKnown = timeUnits.has(unit) || unit === "dmy" || unit === "mdy";
  return isKnown ? "" : `the unit must be ns, us, ms, s, m, h or d, not ${show(unit)}`;
}
