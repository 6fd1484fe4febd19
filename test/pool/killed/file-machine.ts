import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Member, notRunning } from "../../../src/host/index.js";

/** What a member does: it takes its time, and the first `failures` starts of it fail. */
export interface Task {
  readonly takesMs: number;
  readonly failures: readonly number[];
}

/**
 * Machines whose members live on when the program is killed: a run is a file that says when it
 * ends. A key that is known is the same start.
 */
export class FileMachine {
  constructor(private readonly folder: string) {}

  readonly start = async (member: Member<Task>): Promise<void> => {
    const path = join(this.folder, member.key);
    const endsAt = Date.now() + member.data.takesMs;
    if (!existsSync(path)) writeFileSync(path, String(endsAt), { flag: "wx" });
    await this.watch(member);
  };

  readonly attach = async (member: Member<Task>): Promise<unknown> => {
    if (!existsSync(join(this.folder, member.key))) return notRunning;
    return this.watch(member);
  };

  private async watch({ key, index, attempt, data, signal }: Member<Task>): Promise<void> {
    const endsAt = Number(readFileSync(join(this.folder, key), "utf8"));
    await sleep(Math.max(0, endsAt - Date.now()), undefined, { signal });
    if (attempt <= (data.failures[index] ?? 0)) throw new Error("exit 1");
  }
}
