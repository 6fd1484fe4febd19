// PostgreSQL and Redis on loopback, each in a folder of its own. Also used by the benchmark.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";

/** PostgreSQL refuses to run as root. */
const user = process.getuid?.() === 0 ? { uid: 65534, gid: 65534 } : {};

/** The path of a program: on the PATH, or where Debian puts PostgreSQL. */
function find(program) {
  const debian = "/usr/lib/postgresql";
  const versions = existsSync(debian) ? readdirSync(debian).sort().reverse() : [];
  const folders = [
    ...process.env.PATH.split(delimiter),
    "/usr/sbin",
    ...versions.map((version) => join(debian, version, "bin")),
  ];
  const path = folders.map((folder) => join(folder, program)).find(existsSync);
  if (path === undefined) throw new Error(`${program} is not installed`);
  return path;
}

async function listenOn(port) {
  const server = createServer().listen(port, "127.0.0.1").unref();
  const [listening] = await Promise.allSettled([once(server, "listening")]);
  return listening.status === "fulfilled" ? server : undefined;
}

/**
 * Nothing else may take the port while its server is down, or this test's agents would join another
 * test's pool. So it lies below the ports of gangs and of outgoing connections, and this process
 * keeps a second port open as its lock.
 */
async function freePort() {
  for (;;) {
    const port = 10_000 + Math.floor(Math.random() * 5000);
    const probe = (await listenOn(port + 5000)) && (await listenOn(port));
    if (!probe) continue;
    await once(probe.close(), "close");
    return port;
  }
}

class Server {
  constructor(url, folder, command, options) {
    Object.assign(this, { url, folder, command, options });
  }

  async start() {
    const [program, ...words] = this.command;
    const child = spawn(program, words, { cwd: this.folder, ...this.options.user });
    this.child = child;
    this.exited = once(child, "exit");
    let output = "";
    await new Promise((resolve, reject) => {
      const read = (text) => {
        output = (output + text).slice(-5000);
        if (/ready to accept connections|process up/i.test(output)) resolve();
      };
      for (const stream of [child.stdout, child.stderr]) stream.on("data", read);
      this.exited.then(() => reject(new Error(`${program} exited: ${output}`)), reject);
    });
    return this;
  }

  /** Without a clean shutdown. */
  async crash() {
    this.child.kill(this.options.signal);
    await this.exited;
  }

  async remove() {
    await this.crash();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

export async function startPostgres() {
  const folder = mkdtempSync(join(tmpdir(), "ganger-postgres-"));
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  const setup = ["-D", folder, "-U", "ganger", "-A", "trust", "-E", "UTF8", "--locale=C", "-N"];
  execFileSync(find("initdb"), setup, { cwd: folder, stdio: "pipe", ...user });
  const port = await freePort();
  const command = [find("postgres"), "-D", folder, "-h", "127.0.0.1", "-p", `${port}`, "-k", ""];
  const url = `postgres://ganger@127.0.0.1:${port}/postgres`;
  return new Server(url, folder, command, { user, signal: "SIGQUIT" }).start();
}

/** Writes a self-signed `server.crt` and its `server.key` into a server's folder. */
export function addCertificate(folder) {
  const request =
    "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=localhost";
  const files = ["-keyout", "server.key", "-out", "server.crt"];
  execFileSync(find("openssl"), [...request.split(" "), ...files], {
    cwd: folder,
    stdio: "pipe",
    ...user,
  });
}

/** It persists nothing, so a crash loses all queues. */
export async function startRedis() {
  const folder = mkdtempSync(join(tmpdir(), "ganger-redis-"));
  const port = await freePort();
  const command = [find("redis-server"), "--bind", "127.0.0.1", "--port", `${port}`, "--save", ""];
  return new Server(`redis://127.0.0.1:${port}`, folder, command, { signal: "SIGKILL" }).start();
}

/**
 * PgBouncer before a PostgreSQL server. Its databases are named after their pool modes.
 *
 * @param prepare  may write files into its folder, and returns further lines of settings
 */
export async function startPgBouncer({ url }, prepare = (_folder) => []) {
  const folder = mkdtempSync(join(tmpdir(), "ganger-pgbouncer-"));
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  const port = await freePort();
  const target = `host=127.0.0.1 port=${new URL(url).port} dbname=postgres user=ganger`;
  const lines = [
    "[databases]",
    ...["session", "transaction"].map((mode) => `${mode} = ${target} pool_mode=${mode}`),
    `[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = ${port}\nunix_socket_dir =\nauth_type = any\n`,
    ...prepare(folder),
  ];
  writeFileSync(join(folder, "pgbouncer.ini"), lines.join("\n"));
  const command = [find("pgbouncer"), "pgbouncer.ini"];
  return new Server(`postgres://ganger@127.0.0.1:${port}`, folder, command, {
    user,
    signal: "SIGKILL",
  }).start();
}
