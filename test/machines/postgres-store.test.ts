import { once } from "node:events";
import { connect, createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { openPool } from "ganger/host";
import { postgresStore } from "ganger/postgres";
import { checkStore } from "ganger/testing";
import pg from "pg";
import { afterAll, expect, onTestFinished, test, vi } from "vitest";
import { startPostgres } from "./servers.mjs";

const server = await startPostgres();
const { url } = server;
afterAll(() => server.remove());

const call = { at: 1, requests: [], effects: [] };

/** A relay to the server whose traffic can be held back, as by a broken network. */
async function startRelay() {
  const sockets = [];
  const relay = createServer((near) => {
    const far = connect(Number(new URL(url).port), "127.0.0.1");
    for (const [from, to] of [
      [near, far],
      [far, near],
    ]) {
      from.on("error", () => undefined).on("data", (bytes) => to.write(bytes));
      from.on("end", () => isCut || to.end());
      sockets.push(from);
    }
  });
  let isCut = false;
  await once(relay.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    relay.close();
  });
  return {
    url: url.replace(/:\d+\//, `:${relay.address().port}/`),
    cut(cut: boolean) {
      isCut = cut;
      for (const socket of sockets) cut ? socket.pause() : socket.resume();
    },
  };
}

async function query(text: string): Promise<void> {
  const client = new pg.Client(url);
  await client.connect();
  await client.query(text).finally(() => client.end());
}

test("it passes checkStore", async () => {
  expect(await checkStore(() => postgresStore(url, { schema: "Checked" }))).toEqual([]);
});

test("a database in LATIN1 takes any text, in calls, notes, their keys and snapshots", async () => {
  await query("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
  const latin = url.replace(/postgres$/, "latin");
  expect(await checkStore(() => postgresStore(latin, { schema: "checked" }))).toEqual([]);
  const data = "研究 😀 \ud800 \\u00e9 \\é";
  const open = async () =>
    openPool({ store: await postgresStore(latin), start: async (member) => member.data });
  const first = await open();
  await first.setMachine({ name: "研究", capacity: { vcore: 1 } });
  await (await first.submit({ id: "job", each: { vcore: 1 }, data })).ended;
  await first.drainMachine("研究");
  await first.close();
  const second = await open();
  expect(second.job("job").results).toEqual([data]);
  expect(second.machines.statuses).toMatchObject([{ name: "研究", isDrained: true }]);
  await second.close();
});

test("a note whose key an earlier release wrote unescaped is changed and deleted", async () => {
  const open = () => postgresStore(url, { schema: "raw" });
  await (await open()).close();
  await query(`INSERT INTO raw.notes VALUES ('"é"', '"old"'), ('"ü"', '"old"')`);
  const store = await open();
  await store.append(call, new Map(Object.entries({ é: "new", ü: null })));
  await store.close();
  const reopened = await open();
  expect([...reopened.load().notes]).toEqual([["é", "new"]]);
  await reopened.close();
});

test("a standby waits for the leader, and continues with its jobs", async () => {
  const machines = [{ name: "m", capacity: { vcore: 1 } }];
  const start = () => new Promise(() => undefined);
  const leader = await openPool({ store: await postgresStore(url), machines, start });
  const standby = postgresStore(url);
  await Promise.all(Array.from({ length: 100 }, () => leader.submit({ each: { vcore: 1 } })));
  expect(await Promise.race([standby, sleep(1000, "waits")])).toBe("waits");
  await leader.close();
  const next = await openPool({ store: await standby, start: async () => "done" });
  await next.idle();
  expect(next.jobs.flatMap(({ results }) => results)).toEqual(Array(100).fill("done"));
  await next.close();
});

test("a leader that is cut off is replaced, and its late write does not land", async () => {
  const relay = await startRelay();
  const old = await postgresStore(relay.url, { schema: "cut", leaseDuration: "3s" });
  await old.append(call, new Map([["owner", "old"]]));
  relay.cut(true);
  const late = old.append(call, new Map([["owner", "stale"]])).catch(String);
  const next = await postgresStore(url, { schema: "cut" });
  relay.cut(false);
  expect(await late).toMatch(/StoreFault: this process no longer leads/);
  await expect(old.markTold()).rejects.toThrow("no longer leads");
  await next.close();
  const last = await postgresStore(url, { schema: "cut" });
  expect(last.load()).toMatchObject({ calls: [call], notes: new Map([["owner", "old"]]) });
  await Promise.all([old.close(), last.close()]);
});

test("after a restart of the database, an idle leader fails and the standby leads", async () => {
  const fail = vi.fn();
  const options = { schema: "restart" };
  const pool = await openPool({ store: await postgresStore(url, options), start: vi.fn(), fail });
  await pool.submit({ id: "kept", each: { vcore: 1 } });
  const standby = postgresStore(url, options);
  await sleep(3000);
  await server.crash();
  await server.start();
  const next = await openPool({ store: await standby, start: vi.fn() });
  expect(next.job("kept")?.state).toBe("waiting");
  expect(fail.mock.calls.map(String)).toEqual([expect.stringContaining("no longer leads")]);
  await next.close();
});

test("mistakes get an error that shows no password", async () => {
  const leader = await postgresStore(url, { schema: "bad" });
  const signal = AbortSignal.timeout(500);
  await expect(postgresStore(url, { schema: "bad", signal })).rejects.toThrow(/abort/);
  await leader.close();
  await query("UPDATE bad.store SET format = 2; CREATE SCHEMA other; CREATE TABLE other.notes ()");
  for (const [target, schema, message] of [
    [url, "bad", "newer version"],
    [url, "other", "not a ganger store"],
    [url, 'a"b', "`schema` must be"],
    [undefined, "x", "`url` must be"],
    [url.replace("ganger@", "nobody:secret@"), "x", /^cannot connect(?!.*secret).*"nobody"/],
  ])
    await expect(postgresStore(target, { schema })).rejects.toThrow(message);
});
