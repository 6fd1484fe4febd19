// Keeps the output of a program flowing while it writes its checkpoint.

import { constants, openSync, readdirSync } from "node:fs";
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

/**
 * Reads and discards the output that a paused wrapper captures from its child, as `conda run` does.
 * The child would otherwise block once the pipe is full.
 */
export function drainCapturedOutput(wrapper: LiveProcess, child: LiveProcess): void {
  try {
    const linkOf = (name: string): string | undefined => readProcessLink(wrapper.pid, name);
    const held = new Set(readdirSync(`/proc/${wrapper.pid}/fd`).map((fd) => linkOf(`fd/${fd}`)));
    const captured = held.difference(new Set(outputNames.map(linkOf)));
    for (const name of outputNames) {
      const output = readProcessLink(child.pid, name);
      if (!output?.startsWith("pipe:") || !captured.has(output)) continue;
      const fd = openSync(`/proc/${child.pid}/${name}`, constants.O_RDONLY | constants.O_NONBLOCK);
      new Socket({ fd, writable: false }).resume();
    }
  } catch {
    // One of the two has ended, or belongs to another user.
  }
}
