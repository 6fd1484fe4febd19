import { join } from "node:path";
import { expect, test } from "vitest";
import { systemClock } from "../../src/host/index.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { hang, open } from "./machines.js";

const folder = new Folder();

test("a backlog starts in bounded calls, between which the event loop runs, and replays", async () => {
  const file = join(folder.path, "pool.db");
  let now = 1000;
  const clock = { after: systemClock.after, now: () => now };
  const { pool } = await open({ machines: [], clock, start: hang, store: sqliteStore(file) });
  await pool.submit({ members: 130, gang: false, each: { vcore: 1 } });
  const events: unknown[] = [];
  // The pool goes on after a timer or an immediate, whichever the event loop reaches first.
  const noteTurn = () => events.includes("turn") || events.push("turn");
  pool.scheduler.on("response", ({ newAllocations }) => {
    if (events.push(newAllocations.length) === 1) {
      setImmediate(noteTurn);
      setTimeout(noteTurn);
    }
    now += 100;
  });
  await pool.setMachine({ name: "m", capacity: { vcore: 130 } });
  expect(events).toEqual([40, 40, "turn", 40, 10]);
  await pool.close();
  expect(ganger("replay", file)).toMatchObject({ code: 0, stderr: "" });
});
