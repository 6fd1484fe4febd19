import { type Api, ApiError } from "./api.js";
import { BackOff } from "./back-off.js";
import { linesOf } from "./lines.js";
import { listPages, withQuery } from "./list.js";
import { pauseFor } from "./pause.js";

/** A page of a list or a change to one object, as raw JSON. */
export type WatchEvent<Item> =
  /** A page of the full list, which comes first and after each gap. Unlisted objects are gone. */
  | {
      readonly type: "list";
      readonly items: readonly Item[];
      readonly isFirst: boolean;
      readonly isLast: boolean;
    }
  | { readonly type: "added" | "modified" | "deleted"; readonly item: Item };

/** How a resource is watched. */
export interface WatchOptions<Item> {
  /** Receives each event in order. If it throws, the watch ends with that error. */
  readonly report: (event: WatchEvent<Item>) => void;
  /** Ends the watch. */
  readonly signal: AbortSignal;
  /** Called before each retry. If it throws, the watch ends with that error. */
  readonly onFault?: (fault: ApiError) => void;
  /** Waits; ends early when the signal fires. */
  readonly pause?: typeof pauseFor;
}

interface Versioned {
  readonly metadata?: { readonly resourceVersion?: string };
}

interface Line<Item> {
  readonly type: string;
  readonly object: Item & Versioned;
}

/** The server ends each watch after about this time, so a dead connection is found out too. */
const watchSeconds = 180;

/**
 * Lists a collection, then watches it until the signal fires. It resumes after a lost connection,
 * and lists again if the resource version has expired.
 *
 * @param path  the collection, with any selector: `/api/v1/pods?fieldSelector=...`
 */
export async function watchResource<Item extends object>(
  api: Api,
  path: string,
  options: WatchOptions<Item>,
): Promise<void> {
  const { signal, onFault, pause = pauseFor } = options;
  const backOff = new BackOff();
  const watcher = new ListWatcher(api, path, options, backOff);
  while (!signal.aborted) {
    try {
      await watcher.follow();
      backOff.succeed();
      await pause(backOff.fail(), signal);
    } catch (fault) {
      if (signal.aborted) return;
      if (!(fault instanceof ApiError)) throw fault;
      onFault?.(fault);
      await pause(backOff.fail(fault.retryAfterMs), signal);
    }
  }
}

class ListWatcher<Item extends object> {
  /** The resource version to resume from; undefined: a list is needed. */
  private version: string | undefined;

  constructor(
    private readonly api: Api,
    private readonly path: string,
    private readonly options: WatchOptions<Item>,
    private readonly backOff: BackOff,
  ) {}

  /** Reports until the connection ends. */
  async follow(): Promise<void> {
    this.version ??= await this.list();
    try {
      for await (const lines of this.openWatch(this.version)) {
        for (const line of lines) this.read(line);
        this.backOff.succeed();
      }
    } catch (fault) {
      if (fault instanceof ApiError && fault.status === 410) this.version = undefined;
      throw fault;
    }
  }

  private async list(): Promise<string> {
    const { report, signal } = this.options;
    let version: string | undefined;
    for await (const { items, metadata } of listPages<Item>(this.api, this.path, { signal })) {
      report({
        type: "list",
        items: items ?? [],
        isFirst: version === undefined,
        isLast: !metadata?.continue,
      });
      version ??= metadata?.resourceVersion ?? "0";
    }
    return version ?? "0";
  }

  private async *openWatch(version: string): AsyncGenerator<readonly string[]> {
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}`;
    const path = withQuery(this.path, query);
    const stream = await this.api.open(`${path}&resourceVersion=${version}`, {
      signal: this.options.signal,
      timeoutMs: (watchSeconds + 15) * 1000,
    });
    try {
      yield* linesOf(stream);
    } catch (fault) {
      throw new ApiError(null, fault instanceof Error ? fault.message : String(fault));
    }
  }

  private read(line: string): void {
    const { type, object } = parse<Item>(line);
    const kind = eventTypes.get(type);
    if (kind !== undefined) this.options.report({ type: kind, item: object });
    this.version = object.metadata?.resourceVersion ?? this.version;
  }
}

/** A bookmark only advances the resource version. */
const eventTypes = new Map<string, "added" | "modified" | "deleted">([
  ["ADDED", "added"],
  ["MODIFIED", "modified"],
  ["DELETED", "deleted"],
]);

/** An error event or invalid JSON throws status 410, which forces a new list. */
function parse<Item>(line: string): Line<Item> {
  try {
    const event: Line<Item> = JSON.parse(line);
    if (event.type !== "ERROR") return event;
  } catch {}
  throw new ApiError(410, `the watch failed: ${line.slice(0, 500)}`);
}
