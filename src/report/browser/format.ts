import { renderAmount, renderPercent } from "../../query/render-amount.js";
import type { PageHead } from "../page/page-data.js";

const parts: readonly (readonly [unit: string, ms: number])[] = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1000],
];

/** Formats a duration, rounded to its largest units: `2d 4h`, `12m 30s`, `0.4s`, `0 s`. */
export function renderTime(ms: number, maximum = 2): string {
  if (ms < 1000) return ms <= 0 ? "0 s" : `${Math.ceil(ms / 100) / 10}s`;
  const words: string[] = [];
  const first = parts.findIndex(([, size]) => size <= ms);
  const step = parts[first + maximum - 1]?.[1] ?? 1000;
  let rest = Math.round(ms / step) * step;
  for (const [unit, size] of parts) {
    if (rest >= size) words.push(`${Math.floor(rest / size)}${unit}`);
    rest %= size;
  }
  return words.join(" ");
}

/** Formats an integer: `447,794`. */
export function renderCount(count: number): string {
  return Math.round(count).toLocaleString("en-US");
}

/** Formats a fraction as `78 %`, with one decimal below 10 %. */
export function renderShare(part: number): string {
  return renderPercent(part, part > 0 && part < 0.1 ? 1 : 0);
}

/** An amount of a run's resource, without its name. */
export function renderQuantity({ summary, unit }: PageHead, amount: number): string {
  const whole = Math.round(amount);
  if (unit !== 1) return (whole / unit).toLocaleString("en-US");
  const text = renderAmount(summary.resource, whole);
  return /^\d{4,}$/.test(text) ? renderCount(Number(text)) : text;
}

/** Formats a count with its noun: `1 job`, `2 jobs`. */
export function renderPlural(count: number, noun: string): string {
  return `${renderCount(count)} ${noun}${count === 1 ? "" : "s"}`;
}

/** A queue path without the `root.` prefix. */
export function renderQueue(path: string): string {
  return path.replace(/^root\./, "");
}

/** A timestamp in UTC: `2019-01-31 08:30:00`. */
export function renderDate(at: number): string {
  return new Date(at).toJSON()?.slice(0, -5).replace("T", " ") ?? "–";
}

/** A time in the run: a date if the run has a calendar, otherwise the time since its start. */
export function renderInstant(calendarStartAt: number | null, at: number): string {
  return calendarStartAt === null ? renderTime(at, 4) : renderDate(calendarStartAt + at);
}
