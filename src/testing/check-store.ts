import type { Call, Kept, Store } from "../host/store.js";
import { canonicalJson } from "../query/canonical.js";
import { anApplication } from "./builders.js";
import { MemoryStore } from "./memory-store.js";

/** Text that databases tend to refuse or alter: NUL, half of a surrogate pair, quotes, `null`. */
const awkward = ["", "a\0b", "\ud83d", "'; --\\\"%_\n", "é😀", "null", "__proto__", "A", "a", "a "];

function aCall(at: number, text = `job-${at}`): Call {
  const effect = { kind: "acceptedNode", nodeID: text, partitionName: "default" } as const;
  const changes = JSON.stringify({ now: at, text });
  return { at, requests: [anApplication(text)], effects: [effect], changes };
}

const notes = (...entries: [string, string | null][]): Map<string, string | null> =>
  new Map(entries);

/** Like the lines of a real snapshot, these can be iterated only once. */
function* lines(count: number, text: string): Generator<string> {
  for (let line = 0; line < count; line++) yield `${JSON.stringify({ line, text })}\n`;
}

type Write = (store: Store) => unknown;

const markTold: Write = (store) => store.markTold();

const steps: readonly (readonly [what: string, ...writes: Write[]])[] = [
  ["a new store"],
  ["a first snapshot", (store) => store.saveSnapshot(lines(3, "first"))],
  ["a call with notes", (store) => store.append(aCall(1), notes(["a", "1"], ["b", "2"]))],
  ["markTold", markTold],
  [
    "changed and deleted notes",
    (store) => store.append(aCall(2), notes(["a", "3"], ["b", null], ["unknown", null])),
  ],
  [
    "calls at the same time",
    ...Array.from({ length: 12 }, (_, i): Write => {
      return (store) => store.append(aCall(1_800_000_000_000, `job-${i}`), notes());
    }),
  ],
  [
    "unusual characters",
    (store) => store.append(aCall(3, awkward.join()), new Map(awkward.map((it) => [it, it]))),
  ],
  ["a call of 3 MB", (store) => store.append(aCall(4, "x".repeat(1_000_000)), notes())],
  ["a snapshot of 3 MB", markTold, (store) => store.saveSnapshot(lines(30_000, "😀".repeat(20)))],
  ["a shorter snapshot", (store) => store.saveSnapshot(lines(2, "second"))],
  ["a call after a snapshot", (store) => store.append(aCall(5), notes(["a", null]))],
  [
    "a snapshot that fails halfway",
    markTold,
    async (store) => {
      function* broken(): Generator<string> {
        yield* lines(10_000, "x".repeat(100));
        throw new Error("the snapshot is incomplete");
      }
      await Promise.allSettled([(async () => store.saveSnapshot(broken()))()]);
    },
  ],
];

/**
 * Tests an implementation of `Store`, synchronous or not. It writes calls, notes and snapshots,
 * some of them large or with unusual characters, and reopens the store after each step.
 *
 * @param open  opens the same store each time, which must be empty at first
 * @returns the findings of the first step that had any; empty if the store passed
 */
export async function checkStore(
  open: () => Store | PromiseLike<Store>,
): Promise<readonly string[]> {
  const model = new MemoryStore();
  model.load();
  for (const [what, ...writes] of steps) {
    try {
      await using(await open(), async (store) => {
        store.load();
        for (const write of writes) await Promise.all([write(model), write(store)]);
      });
      const found = await using(await open(), async (store) => textsOf(store.load()));
      const wrong = Object.entries(textsOf(model.load())).filter(([key, it]) => found[key] !== it);
      const render = (text = ""): string => (text.length > 200 ? `${text.slice(0, 200)}…` : text);
      if (wrong.length === 0) continue;
      return wrong.map(
        ([key, it]) => `after ${what}, load().${key} is ${render(found[key])}, not ${render(it)}`,
      );
    } catch (error) {
      return [`${what} failed: ${error}`];
    }
  }
  return [];
}

async function using<Value>(store: Store, use: (store: Store) => Promise<Value>): Promise<Value> {
  try {
    return await use(store);
  } finally {
    await store.close();
  }
}

/** A store may join or split the pieces of a snapshot, and reorder notes and fields. */
function textsOf({ snapshot, calls, untold, notes }: Kept): Record<string, string> {
  return {
    snapshot: JSON.stringify(snapshot && [...snapshot].join("")),
    calls: canonicalJson(calls),
    untold: String(untold),
    notes: JSON.stringify([...notes].sort(([a], [b]) => (a < b ? -1 : 1))),
  };
}
