// Decides when each process of a stopping member gets SIGTERM. A program needs its helpers, such as
// data loaders, until it has written its checkpoint. And a launcher passes the signal on, so a
// second one could interrupt that checkpoint. A process is therefore *due* only once its parent has
// ended, or together with its parent if that is a shell, which passes no signal on.
//
// For example, a script runs `python train.py | tee log`. The script and Python get the signal at
// once. The workers of Python's DataLoader and `tee` get it only if they outlive Python.

import { readlinkSync } from "node:fs";
import { basename } from "node:path";
import { type LiveProcess, sendSignal } from "./process-tree.js";

/** The name of a shell's executable, which may have a suffix, as in `ksh93` or `bash (deleted)`. */
const shellName = /^((a|ba|c|da|fi|k|mk|tc|z)?sh|busybox)([^a-z]|$)/;

/** Sends SIGTERM to each process of one member, at most once. */
export class Termination {
  /** The command and all its descendants that have been seen, even if their parents have ended. */
  private readonly descendants: Set<number>;
  /** Each process comes before its children, so that no shell goes on to its next command. */
  private readonly due = new Set<number>();
  private readonly signalled = new Set<number>();

  constructor(command: number) {
    this.descendants = new Set([command]);
  }

  signalDue(all: readonly LiveProcess[]): void {
    const processes = this.withoutDaemons(all);
    const byID = new Map(processes.map((it) => [it.pid, it]));
    // `timeout` would pass the signal to its whole process group, so its child gets it instead.
    const isTimeout = (pid: number): boolean => byID.get(pid)?.name === "timeout";
    for (const it of processes)
      if (!byID.has(it.parent) || (isTimeout(it.parent) && this.due.has(it.parent)))
        this.markDue(it, processes);
    const due = [...this.due].flatMap((pid) => byID.get(pid) ?? []);
    const waiting = due.filter(({ pid }) => !this.signalled.has(pid) && !isTimeout(pid));
    if (waiting.length === 0) return;
    const filters = findOutputFilters(due);
    for (const { pid } of waiting.filter((it) => !filters.has(it))) {
      sendSignal(pid, "SIGTERM");
      this.signalled.add(pid);
    }
  }

  /**
   * Leaves out the processes that had lost their parent before the stop, for as long as a
   * descendant of the command runs. They may be its helpers.
   */
  private withoutDaemons(all: readonly LiveProcess[]): readonly LiveProcess[] {
    for (const known of this.descendants)
      for (const { pid, parent } of all) if (parent === known) this.descendants.add(pid);
    const descendants = all.filter(({ pid }) => this.descendants.has(pid));
    return descendants.length > 0 ? descendants : all;
  }

  /** A shell's children are marked only once, so that the commands of its traps can finish. */
  private markDue(process: LiveProcess, processes: readonly LiveProcess[]): void {
    if (this.due.has(process.pid)) return;
    this.due.add(process.pid);
    if (!isShell(process)) return;
    for (const it of processes) if (it.parent === process.pid) this.markDue(it, processes);
  }
}

/** Linux names a script's process after the script, so only its executable shows the shell. */
function isShell({ pid, name }: LiveProcess): boolean {
  return shellName.test(basename(readProcessLink(pid, "exe") ?? name));
}

/**
 * Finds the processes, such as `tee`, that carry the output of a program with a handler for
 * SIGTERM, and have none themselves. Without them, the program would fail at its next output.
 */
function findOutputFilters(processes: readonly LiveProcess[]): Set<LiveProcess> {
  const programs = new Set(processes.filter(({ catchesTerm }) => catchesTerm));
  const pipeline = new Set(programs);
  for (const { pid } of pipeline) {
    const outputs = ["fd/1", "fd/2"].map((name) => readProcessLink(pid, name));
    for (const reader of processes) {
      const input = readProcessLink(reader.pid, "fd/0");
      if (input?.startsWith("pipe:") && outputs.includes(input)) pipeline.add(reader);
    }
  }
  return pipeline.difference(programs);
}

/** Reads a link of a process in `/proc`; undefined if that fails, as outside Linux. */
function readProcessLink(pid: number, name: string): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/${name}`);
  } catch {
    return undefined;
  }
}
