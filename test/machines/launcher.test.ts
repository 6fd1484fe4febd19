import { expect, test } from "vitest";
import { Folder } from "../support/folder.js";
import { userPool } from "./user-pool.js";

const folder = new Folder();
const start = () => userPool(folder, "--cpus 16 --kill-after 4m --no-quarantine");

test("a job succeeds each time, although its workers fail when rank 0 closes their queue", {
  timeout: 600_000,
}, async () => {
  const { run, write } = await start();
  write(
    "queue_job.py",
    `import multiprocessing, os, queue, time
from multiprocessing.managers import BaseManager
multiprocessing.set_start_method("fork")
todo, done = queue.Queue(), queue.Queue()
BaseManager.register("todo", lambda: todo)
BaseManager.register("done", lambda: done)
manager = BaseManager(("127.0.0.1", int(os.environ["MASTER_PORT"])), b"key")
if os.environ["RANK"] == "0":
    for number in range(10): todo.put(number)
    manager.start()
    results = manager.done()
    print(sum(results.get() for _ in range(10)))
else:
    while True:
        try: manager.connect(); break
        except OSError: time.sleep(0.05)
    tasks, results = manager.todo(), manager.done()
    while True: results.put(tasks.get())
`,
  );
  for (let i = 0; i < 30; i++)
    expect(await run("submit --members 3 --launcher --wait -- python3 queue_job.py")).toBe("45\n");
});

test("a launcher's success counts, however long its leftover server takes to stop", async () => {
  const { submit, run, write } = await start();
  write(
    "server",
    "trap 'touch closed; sleep 50; exit' TERM; touch up; while :; do sleep 0.1; done",
  );
  const id = await submit(
    "--members 2 --launcher --retries 1",
    `[ $RANK = 0 ] && { sh server & until [ -e up ]; do sleep 0.1; done; exit; }
    until [ -e closed ]; do sleep 0.1; done; exit 1`,
  );
  expect(await run("wait", id)).toContain("its launcher succeeded");
  expect(JSON.parse(await run("jobs --json"))[0].attempts).toHaveLength(2);
});
