import { writeFileSync } from "node:fs";
import { join } from "node:path";
import * as bullmq from "bullmq";
import { postgresStore } from "ganger/postgres";
import pg from "pg";
import { afterAll, afterEach, expect, onTestFinished, test, vi } from "vitest";
import { openPostgres } from "../../dist/bullmq/database.js";
import { addCertificate, startPgBouncer, startPostgres } from "./servers.mjs";

const server = await startPostgres();
const { url, folder, command } = server;
addCertificate(folder);
afterAll(() => server.remove());
afterEach(() => void vi.unstubAllEnvs());

/** @param rule  the only line of pg_hba.conf for TCP, without its database, user and address */
async function restart(ssl: string, rule = "host trust", ...settings: string[]): Promise<void> {
  server.child.kill("SIGINT");
  await server.exited;
  const hba = `local all all trust\n${rule.replace(" ", " all all 127.0.0.1/32 ")}\n`;
  writeFileSync(join(folder, "pg_hba.conf"), hba);
  const all = [`ssl=${ssl}`, ...settings].flatMap((each) => ["-c", each]);
  server.command = [...command, "-k", folder, ...all];
  await server.start();
}

/** Opens a pool's connections. The result makes a new one, and tells whether that is encrypted. */
async function open(connection = url): Promise<() => Promise<boolean>> {
  const settings = { connection, report: () => undefined };
  const { shared, end } = await openPostgres(settings, { bullmq, pg }, { max: 1 });
  onTestFinished(end);
  return async () => {
    const client = await shared.connect();
    await client.query("SELECT 1").finally(() => client.release(true));
    return client.connection.stream.encrypted === true;
  };
}

test("each new connection uses TLS if the server admits it at that time", async () => {
  const isEncrypted = await open();
  for (const [ssl, rule, expected] of [
    ["on", "host trust", true],
    ["off", "host trust", false],
    ["on", "hostssl trust", true],
    ["on", "hostnossl trust", false],
    ["on", "host trust", true],
  ] as const) {
    await restart(ssl, rule);
    expect(await isEncrypted(), `${ssl}, ${rule}`).toBe(expected);
  }
});

test.each(["hostssl", "hostnossl"])("a store opens where only %s is admitted", async (type) => {
  await restart("on", `${type} trust`);
  const store = await postgresStore(url, { schema: type });
  onTestFinished(() => store.close());
  expect(store.load().calls).toEqual([]);
});

test("a Unix socket and a failed handshake mean clear text", async () => {
  await restart(
    "on",
    "host trust",
    "ssl_max_protocol_version=TLSv1.1",
    "ssl_min_protocol_version=TLSv1",
  );
  const socket = `postgres://ganger@/postgres?host=${folder}&port=${new URL(url).port}`;
  for (const each of [socket, url]) expect(await (await open(each))()).toBe(false);
});

test("a stated mode is followed, without a fallback", async () => {
  await restart("on");
  expect(await (await open(`${url}?sslmode=disable`))()).toBe(false);
  await expect(open(`${url}?sslmode=verify-full`)).rejects.toThrow("self-signed");
  const named = url.replace("127.0.0.1", "localhost");
  const verified = `${named}?sslmode=verify-full&sslrootcert=${folder}/server.crt`;
  expect(await (await open(verified))()).toBe(true);
  vi.stubEnv("PGSSLMODE", "disable");
  expect(await (await open())()).toBe(false);
  vi.stubEnv("PGSSLMODE", "verify-full");
  await expect(open()).rejects.toThrow("self-signed");
  vi.unstubAllEnvs();
  await restart("off");
  await expect(open(`${url}?sslmode=no-verify`)).rejects.toThrow("does not support SSL");
});

test("a wrong password is reported, and not tried again in clear text", async () => {
  await restart("on", "hostssl password");
  await expect(open(url.replace("@", ":wrong@"))).rejects.toThrow("password authentication failed");
});

test.each([
  ["disable", "host", false],
  ["allow", "host", true],
  ["require", "host", true],
  ["allow", "hostnossl", false],
])("PgBouncer with client_tls_sslmode %s and the rule %s", async (mode, type, expected) => {
  await restart("off");
  const pooler = await startPgBouncer(server, (own: string) => {
    addCertificate(own);
    writeFileSync(join(own, "hba"), `${type} all all 127.0.0.1/32 trust\n`);
    writeFileSync(join(own, "users"), '"ganger" ""\n');
    return [
      "auth_type = hba\nauth_hba_file = hba\nauth_file = users",
      `client_tls_sslmode = ${mode}`,
      "client_tls_key_file = server.key\nclient_tls_cert_file = server.crt\n",
    ];
  });
  onTestFinished(() => pooler.remove());
  expect(await (await open(`${pooler.url}/session`))()).toBe(expected);
});
