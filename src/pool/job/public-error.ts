// The error of a process quotes the end of its output, which may hold secrets. The job's handle and
// the command line show that quote, but the status page has no authentication. So the reason of a
// failure is written twice, and its public form is built from the exit code, without the output.

import { indexOf } from "./job-requests.js";
import type { Attempt } from "./member.js";

/** Why a job is in its state. */
export interface Reason {
  readonly why: string;
  /** The same without a member's output. Absent if `why` has none, or is from ganger 0.17. */
  readonly publicWhy?: string | undefined;
}

/** An attempt's error, with the command that prints its output instead of that output. */
export function publicErrorOf({ spec, key, exit }: Attempt, error: string): string {
  const status = exit?.exitCode ?? exit?.signal;
  const log = indexOf(key) === 0 ? spec.id : `${spec.id} --rank ${indexOf(key)}`;
  return status === undefined ? withoutQuote(error, log) : `exit ${status}${seeLog(log)}`;
}

/** Puts each form of an attempt's error into a sentence. */
export function reasonOf(
  attempt: Attempt,
  error: string,
  render: (error: string) => string,
): Reason {
  const [why, publicWhy] = [render(error), render(publicErrorOf(attempt, error))];
  return publicWhy === why ? { why } : { why, publicWhy };
}

/** The public form of a reason of the job `id`. */
export function publicWhyOf({ why, publicWhy }: Reason, id: string): string {
  return publicWhy ?? withoutQuote(why, id);
}

/**
 * Cuts the quote from a text that comes without an exit code: a reason that ganger 0.17 has stored,
 * or an error in which a program has wrapped that of its process.
 */
function withoutQuote(text: string, log: string): string {
  return text.replace(/(?<=\bexit (?:\d+|SIG\w+|after SIGTERM)): .*/s, () => seeLog(log));
}

function seeLog(log: string): string {
  return `: see ganger pool logs ${log}`;
}
