// The side that owns the pods of a log's jobs: what it tells the scheduler, and what it makes of the
// answers. It confirms at once and forgets a job when it ends.
import { EventHeap } from "../event-heap.mjs";
import { key } from "../measure.mjs";

const core = 1000;
const ugi = { user: "u" };
const taskGroupName = "tg";

/** What a node has, and so what one member of a gang wants. */
export const coresPerNode = 8;

/** Keys are unique within an application, so that all of them can share these. */
const keys = { placeholder: [], member: [] };
function keyOf(kind, i) {
  keys[kind][i] ??= key(kind, i);
  return keys[kind][i];
}

/**
 * Jobs of up to a node are one plain ask. Wider ones are gangs of whole nodes: their members are
 * asked for when all placeholders stand, and run when all of them are placed.
 */
export class LogShim {
  /** What is to be said with the next call. */
  requests = [];
  /** Applications that the scheduler has not told to be over. */
  living = 0;
  submitted = 0;
  done = 0;
  gangs = 0;
  timeouts = 0;
  mostWaiting = 0;
  /** Jobs that have not ended, by the id of their application. */
  #jobs = new Map();
  /** Those of them that run, by their end. */
  #ends = new EventHeap();

  /** When the next job ends; Infinity while none runs. */
  get nextEnd() {
    return this.#ends.nextAt;
  }

  /** Jobs that have been submitted and do not run yet. */
  get waiting() {
    return this.#jobs.size - this.#ends.size;
  }

  get unfinished() {
    return this.#jobs.size;
  }

  submit({ runMs, cores }) {
    const members = Math.ceil(cores / coresPerNode);
    const size = { vcore: Math.min(cores, coresPerNode) * core };
    this.#begin({ runMs, members, size, id: "", reserved: 0, placed: 0 });
    this.mostWaiting = Math.max(this.mostWaiting, this.waiting);
  }

  /** Ends the jobs whose time is over. */
  endJobs(now) {
    while (this.#ends.nextAt <= now) {
      const { job } = this.#ends.pop();
      for (let i = 0; i < job.members; i++)
        this.#giveBack(job.id, keyOf("member", i), "STOPPED_BY_RM");
      this.#jobs.delete(job.id);
      this.done += 1;
    }
  }

  hear(response, now) {
    expectNoRefusal(response);
    for (const placed of response.newAllocations) this.#hearPlaced(placed, now);
    for (const release of response.releasedAllocations) {
      const { applicationID, allocationKey, terminationType: type } = release;
      if (type !== "STOPPED_BY_RM") this.#giveBack(applicationID, allocationKey, type);
    }
    for (const { applicationID, state } of response.updatedApplications) {
      if (state === "Completed" || state === "Killed") this.living -= 1;
      if (state === "Killed") this.#submitAgain(applicationID);
    }
  }

  /** Submits a job under an id of its own. */
  #begin(job) {
    this.submitted += 1;
    this.living += 1;
    const { members, size } = job;
    job.id = key("j", this.submitted);
    this.#jobs.set(job.id, job);
    const add = { kind: "addApplication", applicationID: job.id, queueName: "root.q", ugi };
    const gang = members === 1 ? {} : { placeholderAsk: { vcore: members * size.vcore } };
    this.requests.push({ ...add, ...gang });
    this.#ask(job, members > 1);
  }

  /** A gang that its time-out has ended goes to the end of the queue. */
  #submitAgain(id) {
    const job = this.#jobs.get(id);
    this.#jobs.delete(id);
    this.timeouts += 1;
    this.#begin({ ...job, reserved: 0, placed: 0 });
  }

  #ask({ id: applicationID, members, size: resourceAsk }, placeholder) {
    const group = members === 1 ? {} : { taskGroupName, placeholder };
    for (let i = 0; i < members; i++) {
      const allocationKey = keyOf(placeholder ? "placeholder" : "member", i);
      this.requests.push({ kind: "ask", applicationID, allocationKey, resourceAsk, ...group });
    }
  }

  #hearPlaced({ applicationID, placeholder }, now) {
    const job = this.#jobs.get(applicationID);
    if (placeholder) {
      job.reserved += 1;
      if (job.reserved < job.members) return;
      this.gangs += 1;
      this.#ask(job, false);
      return;
    }
    job.placed += 1;
    if (job.placed === job.members) this.#ends.push({ at: now + job.runMs, job });
  }

  #giveBack(applicationID, allocationKey, terminationType) {
    const release = { kind: "releaseAllocation", applicationID, allocationKey, terminationType };
    this.requests.push(release);
  }
}

/** Everything that this shim says makes sense, so a refusal is a fault of one of the two. */
function expectNoRefusal({ rejectedApplications, rejectedAllocations, ignored }) {
  const [refused] = [...rejectedApplications, ...rejectedAllocations, ...ignored];
  if (refused !== undefined) throw new Error(`refused: ${JSON.stringify(refused)}`);
}
