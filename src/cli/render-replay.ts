import type { Millis } from "../core/base/time.js";
import type { Effect } from "../core/contract/response.js";
import type { SchedulerState } from "../core/model/state.js";
import type { ApplicationStatus } from "../kubernetes/offline/application-status.js";
import type { RecordedCluster } from "../kubernetes/recording/recorded-cluster.js";
import { count } from "../query/render-amount.js";
import { renderMessage } from "../report/render-message.js";
import { countStates } from "../watch/records/count-states.js";
import { renderInstant } from "./input/moment.js";
import { builtInCallbacks } from "./input/recording.js";
import { statusesOf } from "./query/context.js";
import { renderStatus } from "./query/render-status.js";

/** One line of a replay's output. */
export interface TimedEffect {
  readonly at: Millis;
  readonly effect: Effect;
}

/** What `replay` prints of the final state. */
export interface Overview {
  /** The time of the last call. */
  readonly now: Millis;
  readonly nodes: number;
  /** How many applications there are in each state. */
  readonly applications: Readonly<Record<string, number>>;
  readonly waiting: readonly ApplicationStatus[];
}

/** Sums up a state. `recorded` adds the pod names and pending reasons of a Kubernetes recording. */
export function overviewOf(state: SchedulerState, recorded?: RecordedCluster): Overview {
  const host = recorded?.host ?? builtInCallbacks(state);
  const apps = state.partitions.flatMap(({ applications }) => [...applications.rows()]);
  return {
    now: state.now,
    nodes: state.partitions.reduce((sum, { nodes }) => sum + nodes.size, 0),
    applications: countStates(apps),
    waiting: statusesOf({ state, host, cluster: null, ...(recorded && { recorded }) }).filter(
      ({ outcome }) => outcome !== "runs",
    ),
  };
}

/** One line per effect, followed by the summary. */
export function renderReplay(
  emitted: readonly TimedEffect[],
  overview: Overview,
  calendarStartAt: Millis = 0,
): readonly string[] {
  const dateOf = (at: Millis): string => renderInstant(calendarStartAt + at);
  const { now, nodes, applications, waiting } = overview;
  const counts = Object.entries(applications).map(([state, number]) => `, ${number} ${state}`);
  return [
    ...emitted.map(({ at, effect }) => `${dateOf(at)} ${renderMessage(effect)}`),
    "",
    `${dateOf(now)}: ${count(nodes, "node")}${counts.join("")}`,
    ...waiting.map(renderStatus),
  ];
}
