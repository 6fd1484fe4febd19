import { askCluster } from "./ask-cluster.js";
import { type Asked, askedOf } from "./asked.js";
import { type Io, warn } from "./io.js";
import { loadCluster } from "./load-cluster.js";
import { type QueuesRefused, refuseQueues } from "./load-queues.js";
import { loadState } from "./load-state.js";
import type { Source } from "./question-arguments.js";

type Opened = { readonly ok: true; readonly asked: Asked } | QueuesRefused;

/** Answers a question about a source; gives the exit code. Only a live cluster takes time. */
export function ask(
  source: Source,
  io: Io,
  answer: (asked: Asked) => number,
): number | Promise<number> {
  const reply = (opened: Opened) => (opened.ok ? answer(opened.asked) : refuseQueues(opened, io));
  return source.kind === "cluster"
    ? askCluster(source.access).then(reply)
    : reply(openFiles(source, io));
}

function openFiles(source: Exclude<Source, { readonly kind: "cluster" }>, io: Io): Opened {
  if (source.kind === "files") {
    const loaded = loadCluster(source.files);
    if (loaded.ok) warn(io, loaded.warnings);
    return loaded.ok ? { ok: true, asked: askedOf(loaded.cluster) } : loaded;
  }
  const loaded = loadState(source.file, source.at);
  if (!loaded.ok) return loaded;
  const { state, host } = loaded;
  return { ok: true, asked: { state, host, cluster: null } };
}
