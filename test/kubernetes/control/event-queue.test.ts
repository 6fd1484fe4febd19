import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { EventQueue } from "../../../src/kubernetes/control/event-queue.js";
import type { Json } from "../bed/api.js";
import { aPod } from "../support/fake-kubernetes.js";
import { fakeApi } from "./fake-api.js";

test("the oldest events are dropped, warnings go first, and none is retried", async () => {
  const stop = new AbortController();
  const subjects: string[] = [];
  const api = fakeApi(({ body }: Json) => {
    if (subjects.push(body.involvedObject.name) === 3) stop.abort();
    throw new ApiError(403, "forbidden");
  });
  const events = new EventQueue(api, { mayWrite: () => true, signal: stop.signal, capacity: 2 });
  for (const name of ["a", "b", "c", "d"]) events.addScheduled(aPod(name, "pods=1"), "n1");
  events.addOvercommitted("n1", "too many pods");
  await events.run();
  expect(subjects).toEqual(["n1", "c", "d"]);
});
