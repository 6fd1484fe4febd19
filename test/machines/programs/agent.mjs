import { runAgent } from "ganger/bullmq";

const { QUEUES: connection, POOL: prefix } = process.env;
const machine = { name: process.argv[2], capacity: { gpu: 2 } };
await runAgent({ connection, prefix, machine, heartbeatTimeout: "8s" });
