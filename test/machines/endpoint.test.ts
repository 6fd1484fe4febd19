import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { Endpoint } from "../../src/bullmq/endpoint.js";

test("a burst of large requests is sent in order, in jobs of a bounded size", async () => {
  const jobs: string[] = [];
  const database = { send: async (_: string, json: string) => jobs.push(json) };
  const endpoint = new Endpoint(database, "client", () => undefined);
  const indexes = [...Array(20).keys()];
  const data = "x".repeat(400_000);
  for (const index of indexes) endpoint.call("scheduler", { index, data }).catch(() => undefined);
  const sent = () => jobs.flatMap((json) => JSON.parse(json).messages);
  await expect.poll(() => sent().map(({ request }) => request.index)).toEqual(indexes);
  await endpoint.close();
  expect(jobs.map((json) => JSON.parse(json).messages.length)).toEqual([3, 3, 3, 3, 3, 3, 2]);
});

test("no reply arrives after a client has left, though one was being written", async () => {
  const receivers = new Map<string, (json: string) => void>();
  const events: string[] = [];
  const database = {
    listen: async (address: string, receive) => receivers.set(address, receive),
    async send(to: string, json: string) {
      if (to === "client") {
        left ??= client.leave("scheduler").then(() => events.push("left"));
        await sleep(20);
        events.push("reply");
      }
      receivers.get(to)(json);
    },
  };
  let left: Promise<unknown> | undefined;
  const [client, leader] = ["client", "scheduler"].map((it) => new Endpoint(database, it, () => 1));
  await Promise.all([client.open(), leader.open()]);
  await expect(client.call("scheduler", {})).rejects.toThrow("closed");
  await left;
  await leader.close();
  expect(events).toEqual(["reply", "reply", "left"]);
});

test("a request is not repeated after its signal", async () => {
  const sent: string[] = [];
  const send = async (_: string, json: string) =>
    sent.push(...JSON.parse(json).messages.map(({ request }) => request.kind));
  const endpoint = new Endpoint({ send }, "client", () => undefined);
  await endpoint.open();
  const timeout = { timeoutMs: Infinity, message: "", signal: AbortSignal.abort() };
  endpoint.call("scheduler", { kind: "submit" }, timeout).catch(() => undefined);
  endpoint.call("scheduler", { kind: "cancel" }).catch(() => undefined);
  await expect.poll(() => sent.slice(0, 3)).toEqual(["submit", "cancel", "cancel"]);
  await endpoint.close();
});
