import { buildCluster, type ClusterLoaded, loadCluster } from "../input/load-cluster.js";
import { type LoadError, printLoadError } from "../input/load-queues.js";
import { loadState } from "../input/load-state.js";
import { type Io, warn } from "../io.js";
import type { ClusterAccess, Source } from "./arguments.js";
import { contextOf, type QueryContext } from "./context.js";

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
    ? openLive(source.access, io).then(reply)
    : reply(openFiles(source, io));
}

async function openLive(access: ClusterAccess, io: Io): Promise<Opened> {
  // Imported lazily: queries on files do not need the client.
  const { readLiveCluster } = await import("./live-cluster.js");
  return openCluster(
    buildCluster(await readLiveCluster(access), { ...access, isComplete: true }),
    io,
  );
}

function openCluster(loaded: ClusterLoaded, io: Io): Opened {
  if (loaded.ok) warn(io, loaded.warnings);
  return loaded.ok ? { ok: true, context: contextOf(loaded.cluster) } : loaded;
}

function openFiles(source: Exclude<Source, { readonly kind: "cluster" }>, io: Io): Opened {
  if (source.kind === "files") return openCluster(loadCluster(source.files), io);
  const loaded = loadState(source.file, source.at, source.nodes);
  if (!loaded.ok) return loaded;
  const { state, host, recorded, warnings = [] } = loaded;
  warn(io, warnings);
  return { ok: true, context: { state, host, cluster: null, ...(recorded && { recorded }) } };
}
