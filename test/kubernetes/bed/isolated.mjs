// Runs a program in a new network namespace, from which one loopback port leads to a Unix socket.
// Usage: unshare --net node isolated.mjs PORT SOCKET PROGRAM ARGUMENT...
import { execFileSync, spawn } from "node:child_process";
import { connect, createServer } from "node:net";
import { networkInterfaces } from "node:os";
import { pipeline } from "node:stream";

const [port, socket, program, ...args] = process.argv.slice(2);
if (Object.keys(networkInterfaces()).length > 0)
  throw new Error("the network namespace is not new");
execFileSync("ip", ["link", "set", "lo", "up"]);
createServer({ noDelay: true }, (client) =>
  pipeline(client, connect(socket), client, () => {}),
).listen(Number(port), "127.0.0.1", () =>
  spawn(program, args, { stdio: "inherit" }).on("exit", (code) => process.exit(code ?? 1)),
);
