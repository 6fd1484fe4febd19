// The status is computed on the scheduler's own thread, and must not keep it from scheduling. So
// each request waits in a `Throttle`, and is answered from the state at the moment of its turn.
//
// After a quiet period, 300 ms of answers run without a pause. From then on, an answer that takes
// 50 ms is followed by a pause of 450 ms.

import type { HostCallbacks } from "../../core/contract/host.js";
import { isSumOfParts, roundParts } from "../../core/model/resources/resources.js";
import { systemClock } from "../../host/clock.js";
import { forecasterOf } from "../../host/forecaster.js";
import type { Scheduler } from "../../host/scheduler.js";
import type { ApplicationHistory } from "../application-history.js";
import { type PreemptionRecord, recordPreemptions } from "../preemptions.js";
import { presentTimeOf } from "../present-time.js";
import type { HostDetails } from "./host-details.js";
import { Inventory } from "./inventory.js";
import { linkTo, RequestError } from "./paging.js";
import { answerRest } from "./rest-routes.js";
import { renderStatusPage } from "./status-page.js";
import type { StatusSource } from "./status-source.js";

/** The options of {@link statusHandler}. */
export interface StatusOptions extends HostDetails {
  /**
   * Further names that the `Host` header may have, without a port. `localhost` and IP addresses are
   * always accepted. Any other name is refused, because a web page could resolve its own domain to
   * this address, and read the status (DNS rebinding). Default: none.
   */
  readonly hosts?: readonly string[];
  /** Adds state logs and resource times to the application records. Default: none. */
  readonly history?: ApplicationHistory;
  /**
   * Returns why no request can be answered now, such as on a standby, or undefined if all is well.
   * The text is sent with the status 503. Default: always available.
   */
  readonly findOutage?: () => string | undefined;
}

/** A listener for the requests of `node:http`, or of a framework built on it. */
export type StatusHandler = (
  request: {
    readonly method?: string | undefined;
    readonly url?: string | undefined;
    readonly headers: { readonly host?: string | undefined };
  },
  response: {
    writeHead(status: number, headers: Record<string, string>): unknown;
    end(body: string): unknown;
  },
) => void;

interface Answer {
  readonly status: number;
  /** The media type, without a charset. */
  readonly type: string;
  readonly body: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const maxPreemptions = 1000;
const maxQueuedRequests = 32;

/** The share of the thread's time that answers may take. */
const timeShare = 0.1;
/** How much unused time for answers may be saved up, and then be spent without a pause. */
const burstMs = 300;

/** The page shows names that users chose, so no script but its own may run. */
const policy =
  "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";

const commonHeaders = {
  "Cache-Control": "no-store",
  "Content-Security-Policy": policy,
  "X-Content-Type-Options": "nosniff",
};

/**
 * Serves a read-only status page at `/`, and the records of YuniKorn's REST API below `/ws/v1/`.
 * It shows every user's jobs and has no authentication, so listen on a loopback address. Requests
 * are answered one by one, and take at most a tenth of the time.
 *
 * @example
 * ```ts
 * import { createServer } from "node:http";
 * import { createScheduler } from "ganger/host";
 * import { statusHandler } from "ganger/watch";
 *
 * const server = createServer(statusHandler(createScheduler()));
 * server.listen(0, "127.0.0.1", () => server.close());
 * ```
 */
export function statusHandler(
  scheduler: Pick<Scheduler, "on" | "state"> & { readonly callbacks?: HostCallbacks },
  options: StatusOptions = {},
): StatusHandler {
  const { hosts = [], findOutage, ...details } = options;
  // The state keeps no past preemptions, so they are collected here, the latest first.
  const preemptions: PreemptionRecord[] = [];
  scheduler.on("releasedAllocations", ({ releases }) => {
    for (const each of recordPreemptions(scheduler.state, releases, details.nameOf)) {
      preemptions.unshift(each);
      if (preemptions.length > maxPreemptions) preemptions.pop();
    }
  });
  const forecaster = forecasterOf(scheduler, {
    state: () => scheduler.state,
    now: () => presentTimeOf(scheduler),
    callbacks: () => scheduler.callbacks ?? {},
  });
  const inventories = new Map<string, Inventory>();
  const inventoryOf: StatusSource["inventoryOf"] = (partition) =>
    inventories
      .getOrInsertComputed(partition.name, () => new Inventory())
      .update(partition, details);
  const answer = (url: string): Answer => {
    const outage = findOutage?.();
    if (outage !== undefined) return failure(503, outage);
    const { state, callbacks = {} } = scheduler;
    const now = presentTimeOf(scheduler);
    return answerSafely(
      { ...details, state, now, callbacks, forecaster, preemptions, inventoryOf },
      url,
    );
  };
  const throttle = new Throttle();
  return ({ method, url = "/", headers: { host = "" } }, response) => {
    const send = ({ status, type, body, headers }: Answer): void => {
      const contentType = `${type}; charset=utf-8`;
      response.writeHead(status, { "Content-Type": contentType, ...commonHeaders, ...headers });
      response.end(body);
    };
    if (!isAllowedHost(host, hosts)) return send(failure(421, "This host name is not allowed."));
    if (method !== "GET" && method !== "HEAD")
      return send({ ...failure(405, "The status is read-only."), headers: { Allow: "GET, HEAD" } });
    const isQueued = throttle.add(() => send(answer(url)));
    if (!isQueued) send(failure(429, "Too many requests are waiting."));
  };
}

function isAllowedHost(header: string, hosts: readonly string[]): boolean {
  const name = header.toLowerCase().replace(/:[0-9]+$/, "");
  return (
    /^(localhost|[0-9]{1,3}(\.[0-9]{1,3}){3}|\[[0-9a-f:.]+\])$/.test(name) ||
    hosts.some((each) => each.toLowerCase() === name)
  );
}

function answerSafely(source: StatusSource, url: string): Answer {
  try {
    const [path = "", ...search] = url.split("?");
    const query = new URLSearchParams(search.join("?"));
    if (path === "/") return answerPage(source, query);
    if (!path.startsWith("/ws/v1/")) return failure(404, "There are / and /ws/v1/partitions.");
    // Drop a final slash, and the three segments of the prefix: "", "ws" and "v1".
    const segments = path.replace(/\/$/, "").split("/").slice(3).map(decodeURIComponent);
    const answer = answerRest(source, segments, query);
    const type = "application/json";
    if ("record" in answer) return { status: 200, type, body: renderJson(answer.record) };
    // The body of a list is a plain array, so headers give the total and the link to the next page.
    const { items, offset, limit, total } = answer.page;
    const next = offset + limit < total && linkTo(query, "offset", offset + limit);
    const headers = { "X-Total-Count": `${total}`, ...(next && { Link: `<${next}>; rel="next"` }) };
    return { status: 200, type, body: renderJson(items), headers };
  } catch (fault) {
    if (fault instanceof RequestError) return failure(fault.status, fault.message);
    // `decodeURIComponent` throws a URIError for a malformed escape, which is the client's mistake.
    return failure(fault instanceof URIError ? 400 : 500, `${fault}`);
  }
}

/** Serializes records, with the parts of devices as their users have written them. */
function renderJson(records: unknown): string {
  return JSON.stringify(records, (_, value: unknown) =>
    typeof value === "number" && isSumOfParts(value) ? roundParts(value) : value,
  );
}

function answerPage(source: StatusSource, query: URLSearchParams): Answer {
  const nonce = crypto.randomUUID();
  const headers = {
    "Content-Security-Policy": `${policy}; script-src 'nonce-${nonce}'; connect-src 'self'`,
  };
  return { status: 200, type: "text/html", body: renderStatusPage(source, query, nonce), headers };
}

function failure(status: number, message: string): Answer {
  return { status, type: "text/plain", body: `${message}\n` };
}

/** Runs tasks one by one, and pauses when they exceed their share of the time. */
class Throttle {
  /** The waiting tasks, oldest first. A task stays in the list while it runs. */
  private readonly tasks: (() => void)[] = [];
  /**
   * When the next task may start, by `performance.now`. It is in the past while time is saved up.
   */
  private resumeAt = Number.NEGATIVE_INFINITY;

  /** Queues a task. Returns false if too many are waiting. */
  add(task: () => void): boolean {
    if (this.tasks.length >= maxQueuedRequests) return false;
    this.tasks.push(task);
    // If there is an earlier task, its end schedules the next one.
    if (this.tasks.length === 1) this.schedule();
    return true;
  }

  private schedule(): void {
    systemClock.after(Math.max(0, this.resumeAt - performance.now()), () => {
      const begunAt = performance.now();
      try {
        this.tasks[0]?.();
      } finally {
        this.tasks.shift();
        // This lower bound limits the saved time to `burstMs` of work.
        const from = Math.max(this.resumeAt, begunAt - burstMs / timeShare);
        this.resumeAt = from + (performance.now() - begunAt) / timeShare;
        if (this.tasks.length > 0) this.schedule();
      }
    });
  }
}
