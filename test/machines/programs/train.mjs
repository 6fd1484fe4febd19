// Like train.py, without PyTorch: each step sums the ranks' gradients, and a lost peer is fatal.
import { once } from "node:events";
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const { RANK, WORLD_SIZE, MASTER_ADDR: host, MASTER_PORT: port, STEPS } = process.env;
const rank = Number(RANK);
const sockets = [];
if (rank === 0)
  createServer((socket) => sockets.push(socket))
    .listen(port, host)
    .unref();
while (sockets.length < (rank === 0 ? WORLD_SIZE - 1 : 1)) {
  await sleep(100);
  const socket = rank > 0 && connect(port, host);
  if (socket)
    await once(socket, "connect").then(
      () => sockets.push(socket),
      () => undefined,
    );
}
const lines = sockets.map((input) => createInterface({ input })[Symbol.asyncIterator]());

async function allReduce(own) {
  if (rank > 0) sockets[0].write(`${own}\n`);
  let sum = rank === 0 ? own : 0;
  for (const peer of lines) {
    const { done, value } = await peer.next();
    if (done) throw new Error("connection closed by peer");
    sum += Number(value);
  }
  if (rank === 0) for (const socket of sockets) socket.write(`${sum}\n`);
  return sum;
}

let [step, weight] = existsSync("checkpoint") ? JSON.parse(readFileSync("checkpoint")) : [0, 1];
console.log(`starts at step ${step}`);
while (!(await allReduce(Number(STEPS ? step >= STEPS : existsSync("finish"))))) {
  weight = (await allReduce(weight * (rank + 2) + step++)) % 1_000_003;
  if (rank === 0 && step % 5 === 0) {
    writeFileSync("checkpoint.new", JSON.stringify([step, weight]));
    renameSync("checkpoint.new", "checkpoint");
    console.log(`saved step ${step}`);
  }
  if (!STEPS) await sleep(200);
}
console.log(`ended after ${step} steps with weights ${weight}`);
for (const socket of sockets) socket.end();
