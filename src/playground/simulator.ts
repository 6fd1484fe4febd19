import type { Reply, Task } from "./messages.js";
import SimulationWorker from "./worker/main.ts?worker&inline";

/** Runs one task at a time in a worker. */
export class Simulator {
  /** Whether a reply is outstanding. Only this class changes it. */
  isBusy = false;
  private worker: Worker | undefined;
  private queued: Task[] = [];

  constructor(private readonly onReply: (reply: Reply) => void) {}

  /**
   * Sends a task to the worker. If that is busy, a run cancels the current task, and other tasks
   * wait. Files are identified in order, whereas only the latest inspection matters.
   */
  send(task: Task): void {
    if (task.kind === "run") this.cancel();
    this.queued = [...this.queued.filter(({ kind }) => kind !== "inspect"), task];
    if (!this.isBusy) this.sendNext();
  }

  /** Stops the current task, if any, and drops those that wait. The last run is lost with them. */
  cancel(): void {
    if (!this.isBusy) return;
    this.worker?.terminate();
    this.worker = undefined;
    this.queued = [];
    this.isBusy = false;
  }

  private sendNext(): void {
    const task = this.queued.shift();
    this.isBusy = task !== undefined;
    if (task === undefined) return;
    this.worker ??= this.start();
    this.worker.postMessage(task);
  }

  private start(): Worker {
    const worker = new SimulationWorker();
    worker.addEventListener("message", ({ data }: MessageEvent<Reply>) => {
      if (worker !== this.worker) return;
      if (data.kind !== "progress") this.sendNext();
      this.onReply(data);
    });
    worker.addEventListener("error", ({ message = "it could not start" }) => {
      if (worker !== this.worker) return;
      this.cancel();
      this.onReply({ kind: "error", message: `The simulation failed: ${message}` });
    });
    return worker;
  }
}
