// Kubernetes' list-and-watch protocol for one collection, on raw JSON.
//
// The collection is first listed page by page. A watch then streams the changes since the list's
// resource version, one JSON event per line. Each event advances that version, so a new connection
// resumes where the last one ended.
//
// A new list is costly for the server, so it is made only if the watch cannot resume: the version
// has expired (status 410) or is ahead of the server, a line cannot be parsed, or the stream has an
// error event. Error events that show overload are the exception, and the watch resumes after them.

import { type Api, ApiError } from "./api.js";
import { BackOff } from "./back-off.js";
import { linesOf } from "./lines.js";
import { isExpired, Pager, withQuery } from "./list.js";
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
  readonly signal: AbortSignal;
  /** Called before each retry. If it throws, the watch ends with that error. */
  readonly onFault?: (fault: ApiError) => void;
  /** Waits between connections, and ends early when the signal fires. Tests replace it. */
  readonly pause?: typeof pauseFor;
}

interface Versioned {
  readonly metadata?: { readonly resourceVersion?: string };
}

/** The object of an error event. */
interface Status {
  readonly code?: number;
  readonly message?: string;
  readonly details?: { readonly retryAfterSeconds?: number };
}

/** One line of a watch. Its object is an item, or a `Status` if the type is `ERROR`. */
interface Line<Item> {
  readonly type: string;
  readonly object: Item & Versioned & Status;
}

/** The server is asked to end each watch after this time. A connection that outlasts it is dead. */
const watchSeconds = 180;
/**
 * After more error events of status 5xx in a row, the resource version itself is taken to be the
 * cause, and the collection is listed again.
 */
const maxServerErrors = 3;

/**
 * Lists a collection, then watches it until the signal fires.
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
      // The watch has ended normally. Take the shortest pause of the backoff all the same, so that
      // a server that ends each watch at once causes no busy loop.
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

/** Keeps the position in a collection's history of changes, from one connection to the next. */
class ListWatcher<Item extends object> {
  /** The resource version to resume from; undefined: a list is needed. */
  private version: string | undefined;
  /** The server errors that have ended a watch since its last event. */
  private serverErrors = 0;
  private readonly pager: Pager;

  constructor(
    private readonly api: Api,
    private readonly path: string,
    private readonly options: WatchOptions<Item>,
    private readonly backOff: BackOff,
  ) {
    this.pager = new Pager(api, path, { signal: options.signal });
  }

  async follow(): Promise<void> {
    this.version ??= await this.list();
    try {
      for await (const lines of this.openWatch(this.version)) {
        for (const line of lines) this.read(line);
        this.backOff.succeed();
      }
    } catch (fault) {
      if (isExpired(fault) || isAheadOfServer(fault)) this.version = undefined;
      throw fault;
    }
  }

  /** Reports each page of the collection, and returns the resource version to watch from. */
  private async list(): Promise<string> {
    const { report } = this.options;
    this.serverErrors = 0;
    let version: string | undefined;
    for await (const { items, metadata } of this.pager.pages<Item>()) {
      report({
        type: "list",
        items: items ?? [],
        isFirst: version === undefined,
        isLast: !metadata?.continue,
      });
      // All pages are of one snapshot. Without a version, "0" lets the server choose the start.
      version ??= metadata?.resourceVersion ?? "0";
    }
    return version ?? "0";
  }

  private async *openWatch(version: string): AsyncGenerator<readonly string[]> {
    const query = `watch=true&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}`;
    const path = withQuery(this.path, query);
    const stream = await this.api.open(`${path}&resourceVersion=${version}`, {
      signal: this.options.signal,
      // Allow the server 15 s to end the watch itself.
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
    if (type === "ERROR") throw this.errorOf(object, line);
    this.serverErrors = 0;
    const kind = eventTypes.get(type);
    if (kind !== undefined) this.options.report({ type: kind, item: object });
    this.version = object.metadata?.resourceVersion ?? this.version;
  }

  /**
   * Turns an error event into the error to throw. Status 429, and the first few of 5xx, show
   * overload. They keep their status, so that the watch resumes.
   */
  private errorOf({ code = 0, message, details }: Status, line: string): ApiError {
    const resumes = code === 429 || (code >= 500 && ++this.serverErrors <= maxServerErrors);
    if (!resumes) return brokenWatch(line);
    const retryAfterMs = Math.max(0, Number(details?.retryAfterSeconds) || 0) * 1000;
    return new ApiError(code, `the watch failed: ${message ?? code}`, retryAfterMs);
  }
}

/** The types of event that are reported. A bookmark only advances the resource version. */
const eventTypes = new Map<string, "added" | "modified" | "deleted">([
  ["ADDED", "added"],
  ["MODIFIED", "modified"],
  ["DELETED", "deleted"],
]);

function parse<Item>(line: string): Line<Item> {
  try {
    const event: Line<Item> = JSON.parse(line);
    if (event.object) return event;
  } catch {}
  throw brokenWatch(line);
}

/** Builds an error with status 410, which forces a new list as an expired version does. */
function brokenWatch(line: string): ApiError {
  return new ApiError(410, `the watch failed: ${line.slice(0, 500)}`);
}

/**
 * Whether the server says that the resource version is newer than its own. After a restore of etcd,
 * it may never reach that version.
 */
function isAheadOfServer(fault: unknown): boolean {
  return fault instanceof ApiError && /too large resource version/i.test(fault.message);
}
