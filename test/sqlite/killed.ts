import { writeSync } from "node:fs";
import { sqliteStore } from "../../src/sqlite/index.js";
import { RandomLife } from "./random-life.js";

/**
 * What is killed: goes on with the life in a store, and says each message that it hears and each
 * submission that has returned. While it hears a message of that number, it dies. It also ends when
 * nothing kills it for long.
 */
const [, , path = "", lastMessage = ""] = process.argv;
const life = new RandomLife(sqliteStore(path, { history: 20 }));
const say = (word: string, value: unknown) => writeSync(1, `${JSON.stringify([word, value])}\n`);

let received = 0;
life.scheduler.on("effect", (effect) => {
  say("received", effect);
  received += 1;
  if (received === Number(lastMessage)) process.kill(process.pid, "SIGKILL");
});
say("returned", life.count);
for (const endsAt = Date.now() + 20_000; Date.now() < endsAt;) {
  life.goOn();
  say("returned", life.count);
}
