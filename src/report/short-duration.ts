import type { Millis } from "../core/base/time.js";

const second: Millis = 1000;
const minute = 60 * second;
const hour = 60 * minute;
const day = 24 * hour;

/** Formats a duration with about two digits: `45 s`, `12 min`, `3.2 h`, `1.4 d`. */
export function renderShortDuration(span: Millis): string {
  const size = Math.abs(span);
  if (size < minute) return `${Math.round(span / second)} s`;
  if (size < hour) return `${Math.round(span / minute)} min`;
  if (size < day) return `${digits(span / hour)} h`;
  return `${digits(span / day)} d`;
}

function digits(number: number): string {
  return Math.abs(number) < 9.95 ? number.toFixed(1) : String(Math.round(number));
}
