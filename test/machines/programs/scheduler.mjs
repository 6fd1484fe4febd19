// Loaded before the store: on a busy machine, loading it takes longer than the short lease below.
import "bullmq";
import { bullmqExecutor } from "ganger/bullmq";
import { openPool } from "ganger/host";
import { postgresStore } from "ganger/postgres";

const { STORE, QUEUES: connection, POOL: prefix } = process.env;
const store = await postgresStore(STORE, { schema: prefix, leaseDuration: "3s" });
await openPool({ ...bullmqExecutor({ connection, prefix }), store, snapshotEvery: 25 });
console.log(`leads since ${Date.now()}`);
