import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { getProgram, type Program } from "./programs.js";
import type { Bed } from "./start-bed.js";

/**
 * Starts a program that listens on all interfaces. It gets a network namespace in which it can
 * reach only the API server. That needs Linux, `unshare` and `ip`.
 */
export async function startIsolated(
  bed: Bed,
  program: Program,
  args: readonly string[],
): Promise<ChildProcess> {
  const socket = join(bed.folder, `${program}.sock`);
  const { port, hostname: host } = new URL(bed.url);
  const relay = createServer((client) =>
    pipeline(client, connect({ port: Number(port), host, noDelay: true }), client, () => {}),
  );
  await once(relay.listen(socket).unref(), "listening");
  return bed.start(program, "unshare", [
    ...["--map-root-user", "--net", "--pid", "--kill-child"],
    ...["env", `KUBECONFIG=${bed.kubeconfig}`, process.execPath],
    ...[join(import.meta.dirname, "isolated.mjs"), port, socket, await getProgram(program)],
    ...args,
  ]);
}
