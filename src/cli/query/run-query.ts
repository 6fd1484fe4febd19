import { type Io, warn } from "../io.js";
import { loadCluster } from "../load-cluster.js";
import { type LoadError, printLoadError } from "../load-queues.js";
import { loadState } from "../load-state.js";
import type { Source } from "./arguments.js";
import { contextOf, type QueryContext } from "./context.js";
import { readLiveCluster } from "./live-cluster.js";

type Opened = { readonly ok: true; readonly context: QueryContext } | LoadError;

/** Runs a query and returns the exit code. Asynchronous only for a live cluster. */
export function runQuery(
  source: Source,
  io: Io,
  answer: (context: QueryContext) => number,
): number | Promise<number> {
  const reply = (opened: Opened) =>
    opened.ok ? answer(opened.context) : printLoadError(opened, io);
  return source.kind === "cluster"
    ? readLiveCluster(source.access, io).then(reply)
    : reply(openFiles(source, io));
}

function openFiles(source: Exclude<Source, { readonly kind: "cluster" }>, io: Io): Opened {
  if (source.kind === "files") {
    const loaded = loadCluster(source.files);
    if (loaded.ok) warn(io, loaded.warnings);
    return loaded.ok ? { ok: true, context: contextOf(loaded.cluster) } : loaded;
  }
  const loaded = loadState(source.file, source.at, source.nodes);
  if (!loaded.ok) return loaded;
  const { state, host, recorded, warnings = [] } = loaded;
  warn(io, warnings);
  return { ok: true, context: { state, host, cluster: null, ...(recorded && { recorded }) } };
}
