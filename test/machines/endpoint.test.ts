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
