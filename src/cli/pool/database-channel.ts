import { type Channel, openChannel } from "../../bullmq/client.js";
import { decodeConnection } from "../../bullmq/connection-options.js";

/** Connects to a pool in a database. A module of its own, which other clients do not load. @internal */
export function databaseChannel(
  connection: string,
  prefix: string,
  warn: (message: string) => void,
): Promise<Channel> {
  return openChannel(decodeConnection("pool", { connection, prefix, warn }, {}));
}
