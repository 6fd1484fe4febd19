import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import { createState } from "../../src/core/create-state.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { parseScenario } from "./parse-scenario.js";

/** A state in which `worker` is pending, and the expected explanation. */
export interface PendingExample {
  readonly state: SchedulerState;
  readonly host: HostCallbacks;
  /** In one line. */
  readonly answer: string;
}

/** Plays an example: a story without answers but the last, in which `stop` stops a queue. */
export function playExample(text: string): PendingExample {
  const [story = "", answer = ""] = text.split("\n----\n");
  const stopped = [...story.matchAll(/^stop (\S+)$/gm)].map(([, path = ""]) => path);
  const told = story.replaceAll(/^stop \S+\n/gm, "").split(/\n\n(?=at )/);
  const [head = "", ...calls] = told;
  const profile = head.includes("profile ") ? "" : "profile modern\n";
  const { setup, refusals, blocks } = parseScenario(
    [`${profile}${head}`, ...calls.map((call) => `${call}\n----\n`)].join("\n\n"),
  );
  const refused = new Set(refusals);
  const host: HostCallbacks =
    refused.size === 0
      ? {}
      : { predicate: (ask, { id }) => !refused.has(`${ask.key} ${id}`) || "an untolerated taint" };
  const start = stopped.reduce(stopQueue, createState(setup));
  const state = blocks.reduce(
    (before, { at, requests }) => advance(before, { requests }, at, host).state,
    start,
  );
  return { state, host, answer: answer.trim().replaceAll(/\s+/g, " ") };
}

/** As an administrator of the host does. */
function stopQueue(state: SchedulerState, path: string): SchedulerState {
  const partitions = state.partitions.map((partition) => {
    const queue = partition.queues.get(path);
    if (queue === undefined) throw new Error(`no queue ${path}`);
    return { ...partition, queues: partition.queues.set(path, { ...queue, state: "Stopped" }) };
  });
  return { ...state, partitions };
}
