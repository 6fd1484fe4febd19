import { setTimeout as sleep } from "node:timers/promises";
import type { Database } from "./database.js";

/** A log keeps its latest rows. Text that arrives during a write shares a row. */
const maxRows = 1000;
const maxRowLength = 8192;
const maxFailures = 30;

/** Writes the log of one attempt, as the log of a BullMQ job. It never holds up the member. */
export class MemberLog {
  /** Resolves when all text so far is written, or given up. */
  written: Promise<void> | undefined;
  private readonly rows: string[] = [];
  private exists = false;

  constructor(
    private readonly database: Database,
    private readonly key: string,
  ) {}

  readonly append = (text: string): void => {
    // PostgreSQL refuses NUL.
    const rest = (this.rows.pop() ?? "") + String(text).replaceAll("\0", "\uFFFD");
    for (const [row] of rest.matchAll(new RegExp(`.{1,${maxRowLength}}`, "gsu")))
      this.rows.push(row);
    this.rows.splice(0, this.rows.length - maxRows);
    if (this.rows.length > 0) this.written ??= this.write();
  };

  private async write(): Promise<void> {
    const { database, key, rows } = this;
    for (let failures = 0, row = rows.shift(); row !== undefined && failures < maxFailures; ) {
      try {
        if (!this.exists) await database.logs.add("log", { json: "null" }, { jobId: key });
        this.exists = true;
        await database.logs.addJobLog(key, row, maxRows);
        [failures, row] = [0, rows.shift()];
      } catch (error) {
        // The scheduler deletes old logs, even of members that still run.
        if (!this.exists) database.report(error);
        this.exists = false;
        failures += 1;
        await sleep(1000, undefined, { ref: false });
      }
    }
    this.written = undefined;
  }
}
