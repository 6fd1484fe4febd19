import { expect, test } from "vitest";
import type { Store } from "../../src/host/index.js";
import { checkStore, MemoryStore } from "../../src/testing/index.js";
import { delayed } from "../pool/machines.js";
import { storePlaces } from "../support/store-places.js";
import { slow } from "../support/tiers.js";

test.each(storePlaces())("a store %s passes, also behind promises", slow, async (_, makePlace) => {
  expect(await checkStore(makePlace())).toEqual([]);
  const place = makePlace();
  expect(await checkStore(async () => delayed(place()))).toEqual([]);
});

const withoutNulls = (notes) => new Map([...notes].filter(([, text]) => text !== null));

test.each<[string, (inner: Store) => Partial<Store>, RegExp]>([
  ["forgets markTold", () => ({ markTold() {} }), /after markTold, load\(\).untold is 1, not 0/],
  [
    "drops the changes",
    (inner) => ({ append: ({ changes: _, ...call }, notes) => inner.append(call, notes) }),
    /after a call with notes, load\(\).calls/,
  ],
  [
    "deletes no note",
    (inner) => ({ append: (call, notes) => inner.append(call, withoutNulls(notes)) }),
    /after changed and deleted notes, load\(\).notes/,
  ],
  [
    "resolves before it writes",
    (inner) => ({ append: async (...args) => void setTimeout(() => args, 0, inner) }),
    /after a call with notes/,
  ],
  [
    "limits a row to 2 MB",
    (inner) => ({
      append(call, notes) {
        if (JSON.stringify(call).length > 2e6) throw new Error("too big");
        inner.append(call, notes);
      },
    }),
    /a call of 3 MB failed: Error: too big/,
  ],
  [
    "writes a snapshot in parts",
    (inner) => ({
      saveSnapshot(pieces) {
        const written = [];
        try {
          for (const piece of pieces) written.push(piece);
        } finally {
          inner.saveSnapshot(written);
        }
      },
    }),
    /after a snapshot that fails halfway/,
  ],
])("a store that %s is found out", async (_, flaw, finding) => {
  const inner = new MemoryStore();
  const findings = await checkStore(() => ({ ...delayed(inner), ...flaw(inner) }));
  expect(findings[0]).toMatch(finding);
});
