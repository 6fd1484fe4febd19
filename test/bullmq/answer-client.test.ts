import { expect, test } from "vitest";
import { answerClient } from "../../src/pool/remote/answer-client.js";
import { each, open } from "../pool/machines.js";

async function leader() {
  const { pool } = await open();
  const submit = (job: object) =>
    answerClient(pool, { kind: "submit", job }, () => Promise.reject());
  return { pool, submit };
}

test.each([{ each, members: 10_001 }, { taskGroups: [{ name: "worker", each, members: 10_001 }] }])(
  "the leader refuses a huge gang that does not fit, whatever the client's release: %j",
  async (job) => {
    const { pool, submit } = await leader();
    await expect(submit(job)).rejects.toThrow(/fit only 2 of 10001.*at most 10000 may wait/);
    expect(pool.jobs).toEqual([]);
  },
);

test("it still takes as many independent members, and a small gang that does not fit", async () => {
  const { pool, submit } = await leader();
  await submit({ id: "gang", each, members: 3 });
  await submit({ each, members: 10_001, gang: false, after: ["gang"] });
  expect(pool.jobs.map(({ state }) => state)).toEqual(["waiting", "waiting"]);
});
