// A scheduler in a Cloudflare Durable Object with SQLite storage, bound as SCHEDULER:
//
//   POST /machines {"name": "m1", "capacity": {"gpu": 8}}
//   POST /jobs     {"id": "train", "members": 2, "each": {"gpu": 4}}
//   DELETE /jobs/train
//   GET /          the placed members, which your machines poll for
import { listAllocations } from "ganger";
import { createScheduler, jobRequests, machineRequest } from "ganger/host";

/** A store in the object's database. A row holds 2 MB, so longer texts are split. */
export function durableStore(storage) {
  const { sql } = storage;
  sql.exec("CREATE TABLE IF NOT EXISTS parts (kind TEXT, key TEXT, text TEXT)");
  sql.exec("CREATE INDEX IF NOT EXISTS by_key ON parts (kind, key)");
  const add = (kind, key, value) => {
    for (const [part] of `${JSON.stringify(value)}\n`.matchAll(/.{1,200000}/gsu))
      sql.exec("INSERT INTO parts VALUES (?, ?, ?)", kind, key, part);
  };
  const remove = (kind, key) => sql.exec("DELETE FROM parts WHERE kind = ? AND key = ?", kind, key);
  const read = (kind) => {
    const rows = sql.exec("SELECT text FROM parts WHERE kind = ? ORDER BY rowid", kind).toArray();
    const lines = rows.map(({ text }) => text).join("");
    return lines.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line)]));
  };
  return {
    load() {
      const [[snapshot = null], calls] = [read("snapshot"), read("call")];
      const untold = calls.length > 0 && read("told").length === 0 ? 1 : 0;
      return { snapshot, calls, untold, notes: new Map(read("note")) };
    },
    append: (call, notes) =>
      storage.transactionSync(() => {
        add("call", "", call);
        remove("told", "");
        for (const [key, text] of notes) {
          remove("note", JSON.stringify(key));
          if (text !== null) add("note", JSON.stringify(key), [key, text]);
        }
      }),
    markTold: () => add("told", "", true),
    saveSnapshot: (pieces) =>
      storage.transactionSync(() => {
        sql.exec("DELETE FROM parts WHERE kind IN ('snapshot', 'call')");
        add("snapshot", "", [...pieces]);
      }),
    close() {},
  };
}

export class SchedulerObject {
  constructor({ storage }) {
    this.storage = storage;
    // A clock without `after`: the object may be evicted, so an alarm replaces the timer.
    const clock = { now: () => Date.now() };
    this.scheduler = createScheduler({ clock, store: durableStore(storage), snapshotEvery: 100 });
  }

  async fetch(request) {
    const [, kind, applicationID] = new URL(request.url).pathname.split("/");
    try {
      if (request.method === "DELETE")
        await this.submit([{ kind: "removeApplication", applicationID }]);
      if (request.method === "POST") {
        const body = await request.json();
        await this.submit(kind === "machines" ? [machineRequest(body)] : jobRequests(body));
      }
    } catch (error) {
      return new Response(error.message, { status: 400 });
    }
    const placed = listAllocations(this.scheduler.state).map(
      ({ applicationID, allocationKey, nodeID }) => [`${applicationID}/${allocationKey}`, nodeID],
    );
    return Response.json(Object.fromEntries(placed));
  }

  alarm() {
    return this.submit([]);
  }

  async submit(requests) {
    this.scheduler.submit(requests);
    const { wakeAt } = this.scheduler;
    await (wakeAt === null ? this.storage.deleteAlarm() : this.storage.setAlarm(wakeAt));
  }
}

// biome-ignore lint/style/noDefaultExport: a Worker's entry point is its default export
export default {
  fetch: (request, { SCHEDULER }) => SCHEDULER.get(SCHEDULER.idFromName("main")).fetch(request),
};
