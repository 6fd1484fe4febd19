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

/** The object of an error event. */
interface Status {
  readonly code?: number;
  readonly message?: string;
  readonly details?: { readonly retryAfterSeconds?: number };
}

interface Line<Item> {
  readonly type: string;
  readonly object: Item & Versioned & Status;
}

/** The server ends each watch after about this time, so a dead connection is found out too. */
const watchSeconds = 180;
/** After more server errors in a row, the resource version itself is taken to be the cause. */
const maxServerErrors = 3;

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

  /** Reports until the connection ends. */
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
    if (type === "ERROR") throw this.errorOf(object, line);
    this.serverErrors = 0;
    const kind = eventTypes.get(type);
    if (kind !== undefined) this.options.report({ type: kind, item: object });
    this.version = object.metadata?.resourceVersion ?? this.version;
  }

  /** An overloaded server must not be asked for a whole list, so the watch resumes if it can. */
  private errorOf({ code = 0, message, details }: Status, line: string): ApiError {
    const resumes = code === 429 || (code >= 500 && ++this.serverErrors <= maxServerErrors);
    if (!resumes) return brokenWatch(line);
    const retryAfterMs = Math.max(0, Number(details?.retryAfterSeconds) || 0) * 1000;
    return new ApiError(code, `the watch failed: ${message ?? code}`, retryAfterMs);
  }
}

/** A bookmark only advances the resource version. */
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

/** Status 410 forces a new list. */
function brokenWatch(line: string): ApiError {
  return new ApiError(410, `the watch failed: ${line.slice(0, 500)}`);
}

/** After a restore of etcd, the server may never reach the version that the watch resumes from. */
function isAheadOfServer(fault: unknown): boolean {
  return fault instanceof ApiError && /too large resource version/i.test(fault.message);
}
