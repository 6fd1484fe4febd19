// Keeps the pipes of a program from blocking or breaking while it writes its checkpoint.

import { constants, globSync, openSync } from "node:fs";
import { Socket } from "node:net";
import { type LiveProcess, readProcessLink } from "./process-tree.js";

const outputNames = ["fd/1", "fd/2"];

/**
 * Finds the processes, such as `tee`, that carry the output of a program with a handler for
 * SIGTERM, and have none themselves. Without them, the program would fail at its next output.
 */
export function findOutputFilters(processes: readonly LiveProcess[]): Set<LiveProcess> {
  const programs = new Set(processes.filter(({ catchesTerm }) => catchesTerm));
  const pipeline = new Set(programs);
  for (const { pid } of pipeline) {
    const outputs = outputNames.map((name) => readProcessLink(pid, name));
    for (const reader of processes) {
      const input = readProcessLink(reader.pid, "fd/0");
      if (input?.startsWith("pipe:") && outputs.includes(input)) pipeline.add(reader);
    }
  }
  return pipeline.difference(programs);
}

/** Whether a process writes the standard input of one of these. */
export function feedsAny(wrapper: LiveProcess, readers: readonly LiveProcess[]): boolean {
  const pipes = listOwnPipes(wrapper);
  return readers.some(({ pid }) => pipes.has(readProcessLink(pid, "fd/0")));
}

/**
 * Reads and discards the output that a paused wrapper captures from its child, as `conda run` does.
 * The child would otherwise block once the pipe is full.
 */
export function drainCapturedOutput(wrapper: LiveProcess, { pid }: LiveProcess): void {
  const pipes = listOwnPipes(wrapper);
  try {
    for (const name of outputNames.filter((it) => pipes.has(readProcessLink(pid, it)))) {
      const fd = openSync(`/proc/${pid}/${name}`, constants.O_RDONLY | constants.O_NONBLOCK);
      new Socket({ fd, writable: false }).resume();
    }
  } catch {
    // The child has ended.
  }
}

/** The pipes that a process has open, apart from its standard streams. */
function listOwnPipes({ pid }: LiveProcess): Set<string | undefined> {
  const linkOf = (name: string): string | undefined => readProcessLink(pid, name);
  const links = globSync("fd/*", { cwd: `/proc/${pid}` }).map(linkOf);
  const pipes = new Set(links.filter((link) => link?.startsWith("pipe:")));
  return pipes.difference(new Set(["fd/0", ...outputNames].map(linkOf)));
}
