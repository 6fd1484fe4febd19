import type { Millis } from "../../../core/base/time.js";
import type { StartForecast } from "../../../query/forecast/start-forecast.js";
import { renderTime } from "../../../query/render-amount.js";

interface Note {
  readonly likelyAt: Millis;
  readonly text: string;
}

const minute = 60_000;

const notReached: Note = {
  likelyAt: Number.NEGATIVE_INFINITY,
  text: ", which the start forecast has not reached yet",
};

/**
 * The likely starts in the messages of pods. Each forecast differs a little from the last, and each
 * new text is a write. So times are absolute, and a text stays until the start has moved by a
 * quarter of the remaining wait plus five minutes.
 */
export class StartNotes {
  private notes = new Map<string, Note>();

  constructor(private readonly startOf: (applicationID: string) => StartForecast | undefined) {}

  /** The text for each job in one update of the pods. Jobs that are not asked about are dropped. */
  forUpdate(now: Millis): (applicationID: string) => string {
    const [before, notes] = [this.notes, new Map<string, Note>()];
    this.notes = notes;
    return (id) => {
      const note = notes.get(id) ?? revise(before.get(id), this.startOf(id), now);
      if (note !== undefined) notes.set(id, note);
      return note?.text ?? "";
    };
  }
}

function revise(
  note: Note | undefined,
  start: StartForecast | undefined,
  now: Millis,
): Note | undefined {
  if (start === undefined) return undefined;
  if (start.likelyAt === null) {
    if (start.reason !== "not-reached") return undefined;
    return note !== undefined && note.likelyAt > now ? note : notReached;
  }
  const likelyAt = Math.max(now, start.likelyAt);
  const toleranceMs = (likelyAt - now) / 4 + 5 * minute;
  if (note !== undefined && Math.abs(likelyAt - note.likelyAt) <= toleranceMs) return note;
  const [likely, from, to] = [likelyAt, ...start.range].map((at) =>
    renderTime(Math.ceil(Math.max(now, at) / minute) * minute).replace(":00 UTC", ""),
  );
  return { likelyAt, text: `, likely to start at ${likely} UTC (${from} to ${to})` };
}
