import { setTimeout as sleep } from "node:timers/promises";
import { Worker } from "bullmq";
import { expect, onTestFinished, test } from "vitest";
import { Database } from "../../src/bullmq/database.js";
import { startRedis } from "./servers.mjs";

test("a request that a lost leader has taken is not delivered again, after newer ones", async () => {
  const redis = await startRedis();
  const settings = { connection: redis.url, prefix: "ganger", report: () => undefined };
  const database = await Database.connect(settings);
  onTestFinished(() => database.close().then(() => redis.remove()));
  await database.send("scheduler", "drain");
  const options = { connection: { url: redis.url }, lockDuration: 100 };
  const lost = new Worker("ganger.scheduler", null, options);
  const taken = await lost.getNextJob("token");
  expect(taken.data.json).toBe("drain");
  onTestFinished(() => lost.close(true));
  await sleep(200);

  const received: string[] = [];
  await database.listen("scheduler", (json) => void received.push(json));
  await database.send("scheduler", "reopen");
  // BullMQ looks for stalled jobs every 30 seconds.
  await expect.poll(() => taken.getState()).toBe("unknown");
  expect(received).toEqual(["reopen"]);
});
