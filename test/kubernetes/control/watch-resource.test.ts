import { Readable } from "node:stream";
import { describe, expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { BackOff } from "../../../src/kubernetes/control/back-off.js";
import { type WatchEvent, watchResource } from "../../../src/kubernetes/control/watch-resource.js";
import { fakeApi } from "./fake-api.js";

interface Thing {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
}

type Chunk = string | Buffer;

/** What the server does when it is asked to watch: says these chunks, then ends or breaks off. */
type Session = ApiError | readonly (Chunk | Error)[];

function thing(name: string, version: number): Thing {
  return { metadata: { name, resourceVersion: `${version}` } };
}

function line(type: string, object: object): string {
  return `${JSON.stringify({ type, object })}\n`;
}

/** Lists one thing at version 10, then 20, ...; ends when all sessions are over. */
async function play(sessions: readonly Session[], path = "/things") {
  const stop = new AbortController();
  const events: string[] = [];
  const faults: (number | null)[] = [];
  const opened: string[] = [];
  let version = 0;
  const list = () => {
    version += 10;
    return { metadata: { resourceVersion: `${version}` }, items: [thing(`all@${version}`, 1)] };
  };
  const api = fakeApi(list, async (asked) => {
    const session = sessions[opened.length];
    opened.push(asked.replace(/.*resourceVersion=/, ""));
    if (session === undefined) stop.abort();
    if (session instanceof ApiError) throw session;
    return Readable.from(chunksOf(session ?? []), { objectMode: false });
  });
  const report = (event: WatchEvent<Thing>) => events.push(render(event));
  const onFault = ({ status }: ApiError) => faults.push(status);
  const pauses: number[] = [];
  const pause = async (ms: number) => void pauses.push(ms);
  await watchResource<Thing>(api, path, { report, onFault, pause, signal: stop.signal });
  return { events, faults, opened, pauses, asked: api.asked.map((each) => each.path) };
}

async function* chunksOf(session: readonly (Chunk | Error)[]) {
  for (const chunk of session) {
    if (chunk instanceof Error) throw chunk;
    yield chunk;
  }
}

function render(event: WatchEvent<Thing>): string {
  const items = event.type === "list" ? event.items : [event.item];
  return `${event.type} ${items.map((item) => item.metadata.name).join(" ")}`;
}

const a = line("ADDED", thing("ä", 11));
const b = line("MODIFIED", thing("b", 12));
const gone = line("ERROR", { kind: "Status", code: 410, message: "too old resource version" });
const busy = line("ERROR", { kind: "Status", code: 429, details: { retryAfterSeconds: 5 } });
const broken = line("ERROR", { kind: "Status", code: 500, message: "etcd has no leader" });
const ahead = line("ERROR", { code: 504, message: "Timeout: Too large resource version: 11" });

describe("a watch", () => {
  test.each<[string, Session[], string[], string[]]>([
    [
      "reports the whole list, then each change",
      [[a, b + line("DELETED", thing("c", 13))]],
      ["list all@10", "added ä", "modified b", "deleted c"],
      ["10", "13"],
    ],
    [
      "puts a line together that came in pieces, letters too",
      [Array.from(Buffer.from(a), (byte) => Buffer.of(byte))],
      ["list all@10", "added ä"],
      ["10", "11"],
    ],
    ["goes on from a bookmark", [[line("BOOKMARK", thing("", 15))]], ["list all@10"], ["10", "15"]],
    [
      "goes on after the last whole line when the connection breaks",
      [[a, b.slice(0, 20), new Error("reset")], [b]],
      ["list all@10", "added ä", "modified b"],
      ["10", "11", "12"],
    ],
    [
      "lists again where the server says that something is lost",
      [[a, gone], []],
      ["list all@10", "added ä", "list all@20"],
      ["10", "20", "20"],
    ],
    [
      "lists again where the server cannot go on from there",
      [[a], new ApiError(410, "gone"), []],
      ["list all@10", "added ä", "list all@20"],
      ["10", "11", "20", "20"],
    ],
    [
      "lists again after a line that is no JSON",
      [["<html>\n"], []],
      ["list all@10", "list all@20"],
      ["10", "20", "20"],
    ],
    [
      "resumes, however often the server is overloaded",
      [[a, busy], [busy], [busy], [busy], [busy], [b]],
      ["list all@10", "added ä", "modified b"],
      ["10", "11", "11", "11", "11", "11", "12"],
    ],
    [
      "resumes after a server error, and lists again if that persists",
      [[a, broken], [broken], [broken], [broken]],
      ["list all@10", "added ä", "list all@20"],
      ["10", "11", "11", "11", "20"],
    ],
    [
      "lists again if the server is behind it",
      [[a, ahead]],
      ["list all@10", "added ä", "list all@20"],
      ["10", "20"],
    ],
    [
      "tries again where it is refused",
      [new ApiError(429, "later", 1000), new ApiError(null, "reset"), [a]],
      ["list all@10", "added ä"],
      ["10", "10", "10", "11"],
    ],
  ])("%s", async (_, sessions, events, opened) => {
    const seen = await play(sessions);
    expect(seen.events).toEqual(events);
    expect(seen.opened).toEqual(opened);
  });

  test("reports errors", async () => {
    const { faults } = await play([[gone], new ApiError(503, "down"), [new Error("reset")]]);
    expect(faults).toEqual([410, 503, null]);
  });

  test("waits as long as an error event asks", async () => {
    const { faults, pauses } = await play([[busy]]);
    expect(faults).toEqual([429]);
    expect(pauses[0]).toBeGreaterThan(5000);
  });

  test("keeps the selector of its path", async () => {
    const { asked, events } = await play([[a]], "/things?labelSelector=x");
    expect(asked).toEqual(["/things?labelSelector=x&limit=500"]);
    expect(events).toHaveLength(2);
  });

  test("a reporter that throws ends it", async () => {
    const api = fakeApi(() => ({ items: null }));
    const report = () => {
      throw new RangeError("the reporter's own");
    };
    const watch = watchResource(api, "/things", { report, signal: new AbortController().signal });
    await expect(watch).rejects.toThrow("the reporter's own");
  });
});

test("each failure waits longer, up to a bound, until something succeeds", () => {
  const backOff = new BackOff(() => 0);
  const waits = Array.from({ length: 9 }, () => backOff.fail());
  expect(waits).toEqual([125, 250, 500, 1000, 2000, 4000, 8000, 15_000, 15_000]);
  expect(backOff.fail(7000)).toBe(22_000);
  backOff.succeed();
  expect(backOff.fail()).toBe(125);
});
