import pg from "pg";
import { afterAll, test } from "vitest";
// From the source, like the pool that the shared assertions open.
import { postgresStore } from "../../src/postgres/index.js";
import { readFixture } from "../compatibility/fixtures.js";
import { expectPoolToResume } from "../compatibility/resume-pool.js";
import { startPostgres } from "./servers.mjs";

const server = await startPostgres();
afterAll(() => server.remove());

test("the killed pool of release 1f489e0 resumes from PostgreSQL", async () => {
  const client = new pg.Client(server.url);
  await client.connect();
  await client.query(readFixture("1f489e0", "postgres.sql")).finally(() => client.end());
  const expected = JSON.parse(readFixture("1f489e0", "postgres.json"));
  await expectPoolToResume(await postgresStore(server.url, { schema: expected.schema }), expected);
});
