import type { Database } from "better-sqlite3";
import { listSnapshots } from "./rows.js";

/** How long a piece is at least, in characters, but for the last one. */
const pieceLength = 1 << 18;

/** So many snapshots there are at most for the calls that are kept, however often one is made. */
const mostSnapshots = 10;

/**
 * Writes the state after a call, and lets go of what is older than the history that is wanted. Who
 * goes back starts from the last snapshot before the moment that is meant, so one of them always
 * stands before all calls that are kept. To be called within a transaction.
 *
 * @param history  how many calls are kept, at least
 */
export function saveSnapshot(
  db: Database,
  call: number,
  pieces: Iterable<string>,
  history: number,
): void {
  const drop = db.prepare("DELETE FROM snapshots WHERE call = ?");
  const [earlier, latest] = listSnapshots(db).slice(-2);
  const isClose =
    earlier !== undefined && latest !== undefined && latest - earlier < history / mostSnapshots;
  if (isClose) drop.run(latest);
  drop.run(call);

  const insert = db.prepare<[number, number, string]>("INSERT INTO snapshots VALUES (?, ?, ?)");
  let number = 0;
  for (const piece of joined(pieces)) insert.run(call, number++, piece);

  const first = listSnapshots(db)
    .filter((each) => each <= call - history)
    .at(-1);
  if (first === undefined) return;
  db.prepare("DELETE FROM snapshots WHERE call < ?").run(first);
  db.prepare("DELETE FROM calls WHERE call <= ?").run(first);
}

/** The same text in larger pieces: a row for each line would take long. */
function* joined(pieces: Iterable<string>): Generator<string, void, undefined> {
  let waiting = "";
  for (const piece of pieces) {
    waiting += piece;
    if (waiting.length < pieceLength) continue;
    yield waiting;
    waiting = "";
  }
  yield waiting;
}
