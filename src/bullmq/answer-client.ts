import type { Job } from "../host/pool/job.js";
import type { JobOptions } from "../host/pool/job-spec.js";
import type { Pool } from "../host/pool/pool.js";
import type { ClientRequest } from "./messages.js";

/** Answers a request of `connectPool`. A job in the reply becomes its `toJSON`. */
export async function answerClient<Data>(
  pool: Pool<Data>,
  request: ClientRequest,
): Promise<unknown> {
  switch (request.kind) {
    case "submit":
      return pool.submit(request.job as JobOptions<Data>);
    case "job":
      return pool.job(request.id);
    case "jobs":
      return pool.jobs;
    case "capacity":
      return pool.capacity();
    case "cancel":
      return getJob(pool, request.id).cancel();
    case "priority":
      return getJob(pool, request.id).setPriority(request.priority);
    case "ended": {
      const job = getJob(pool, request.id);
      await job.ended;
      return job;
    }
    case "change": {
      const job = getJob(pool, request.id);
      const { state, at } = request.known;
      for await (const change of job) if (change.state !== state || change.at !== at) break;
      return job;
    }
    default:
      throw new Error("the scheduler runs an older version of ganger, which lacks this request");
  }
}

function getJob<Data>(pool: Pool<Data>, id: string): Job<Data> {
  const job = pool.job(id);
  if (job === undefined) throw new Error(`there is no job ${JSON.stringify(id)}`);
  return job;
}
