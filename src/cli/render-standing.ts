import type { Millis } from "../core/base/time.js";
import type { PodStanding, Standing } from "../kubernetes/exports/standing.js";
import type { Explanation } from "../query/explain/explanation.js";
import { isForItself } from "../query/explain/find-ask.js";
import { count, quote, renderDuration, renderSome } from "../query/render-amount.js";
import { renderExplanation } from "../query/render-explanation.js";

/** An application, and when it starts. */
export interface Dated extends Standing {
  /** From now on, if pods run as long as was said; null: nobody knows, or never. */
  readonly startsIn: Millis | null;
}

/** An application with all that can be said of why it waits; null: it does not. */
export interface Explained extends Dated {
  readonly explanation: Explanation | null;
}

/**
 * One line: whether an application runs, where, and if not, why not. Of pods that wait for each
 * other it says what the first of these waits for.
 */
export function renderStanding({ applicationID, queue, outcome, pods }: Standing): string {
  const causes = pods.flatMap(({ waitsFor }) => waitsFor ?? []);
  const first = causes.find(({ kind }) => isForItself(kind)) ?? causes[0];
  const where = queue === "" ? "" : ` in queue ${queue}`;
  switch (outcome) {
    case "runs":
      return `${quote(applicationID)} runs${where}: ${renderPlaces(pods)}.`;
    case "starts":
      return `${quote(applicationID)} starts at once${where}: ${renderPlaces(pods)}.`;
    case "waits":
      return `${quote(applicationID)} waits${where}: ${first?.sentence}.`;
    case "refused":
      return `${quote(applicationID)} is rejected: ${first?.sentence.replace(/\.$/, "")}.`;
  }
}

/**
 * The same, with when it starts.
 *
 * @param runTime  how long each pod runs, if that was said: then it is known what never starts
 */
export function renderDated(dated: Dated, runTime: Millis | undefined): string {
  return `${renderStanding(dated)}${renderStart(dated, runTime)}`;
}

/** The same, with who has what it needs, and what would help. */
export function renderExplained(explained: Explained, runTime: Millis | undefined): string {
  const { explanation, pods } = explained;
  if (explanation === null) return renderStanding(explained);
  const waiting = pods.filter(({ nodeName }) => nodeName === null);
  // A gang is asked for by its seats, of whose names nobody knows.
  const allocationKey = waiting[0]?.name ?? explanation.allocationKey;
  const placed = pods.length - waiting.length;
  const others = placed === 0 ? "" : ` Placed: ${placed} of ${count(pods.length, "pod")}.`;
  const why = renderExplanation({ ...explanation, allocationKey });
  return `${why}${others}${renderStart(explained, runTime)}`;
}

function renderStart({ outcome, startsIn }: Dated, runTime: Millis | undefined): string {
  if (startsIn !== null)
    return ` Without further submissions, it starts in ${renderDuration(startsIn)}.`;
  const isHopeless = runTime !== undefined && outcome === "waits";
  return isHopeless ? " It cannot start even after all running pods end." : "";
}

const mostPlaces = 8;

function renderPlaces(pods: readonly PodStanding[]): string {
  const places = pods.map(({ name, nodeName }) => `${name} on ${nodeName}`);
  return renderSome(places, mostPlaces);
}
