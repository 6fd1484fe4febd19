import { must } from "../../core/base/fail.js";
import type { Reply, Task } from "../messages.js";
import { identify } from "./identify.js";
import { inspect } from "./inspect.js";
import { type RecordedRun, recordRun } from "./record-run.js";

const progressIntervalMs = 250;

let recorded: RecordedRun | undefined;

addEventListener("message", ({ data }: MessageEvent<Task>) => {
  perform(data).then(send, (error: unknown) =>
    send({ kind: "error", message: error instanceof Error ? error.message : String(error) }),
  );
});

function send(reply: Reply): void {
  postMessage(reply);
}

async function perform(task: Task): Promise<Reply> {
  if (task.kind === "identify") return { kind: "contents", contents: await identify(task.files) };
  if (task.kind === "inspect") {
    const inspection = inspect(must(recorded, "a run comes first"), task.step, task.job);
    return { kind: "inspection", step: task.step, inspection };
  }
  // Frees the old states before the new ones are made.
  recorded = undefined;
  let reportedAt = -Infinity;
  recorded = await recordRun(task.input, ({ settled, jobs }) => {
    if (performance.now() - reportedAt < progressIntervalMs) return;
    reportedAt = performance.now();
    send({ kind: "progress", settled, jobs });
  });
  const { page, steps } = recorded;
  return { kind: "run", run: { page, times: steps.map(({ state }) => state.now) } };
}
