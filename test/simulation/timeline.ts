import type { Effect, Request } from "../../src/index.js";
import type { Violation } from "./checker/checker.js";
import type { NodeSpec, Scenario } from "./scenario.js";
import type { Call } from "./simulate.js";

const maxLines = 40;

/** A scenario and what happened in it, up to the violation if there is one. */
export function renderTimeline(scenario: Scenario, calls: Call[], violation?: Violation): string {
  const { nodes, queues, jobs, events, replays, ...options } = scenario;
  const lines = calls
    .filter(({ at }) => at <= (violation?.at ?? Infinity))
    .flatMap(({ at, requests, effects }) => {
      const [input, output] = [join(requests.flatMap(describeRequest)), renderEffects(effects)];
      return input || output ? [`${renderTime(at)} ${input}${output && ` => ${output}`}`] : [];
    });
  if (violation && lines.length > maxLines)
    lines.splice(maxLines / 2, lines.length - maxLines, "...");
  return [
    `nodes ${nodes.map(renderNode).join("; ")}`,
    ...queues.map(({ path, ...rest }) => `queue ${path} ${compact(rest)}`),
    ...jobs.map(({ id, at: _, queue, groups, ...rest }) => {
      const members = groups
        .map(({ count, size, ...more }) => `${count} x ${compact({ ...size, ...more })}`)
        .join(" + ");
      return `job ${id} ${queue} ${members} ${compact(rest)}`;
    }),
    ...[
      ...events.filter(({ kind }) => kind === "reload" || kind === "edit"),
      ...replays,
      options,
    ].map(compact),
    ...lines,
    violation && `${renderTime(violation.at)} FAILS ${violation.check}: ${violation.message}`,
  ]
    .filter(Boolean)
    .join("\n");
}

/** The decisions among some effects: starts, evictions and rejections. */
export function renderEffects(effects: Effect[]): string {
  return join(effects.flatMap(describeEffect));
}

type Phrase = [verb: string, object: string];

function describeEffect(effect: Effect): Phrase[] {
  if (effect.kind === "newAllocation")
    return [["start", `${effect.allocationKey}@${effect.nodeID}`]];
  if (effect.kind.startsWith("rejected")) return [["reject", effect.code]];
  if (effect.state === "Failing") return [["failing", effect.applicationID]];
  return (effect.releases ?? []).flatMap(({ allocationKey, terminationType, preemption }) => {
    if (terminationType === "STOPPED_BY_RM") return [];
    const target = preemption?.ask ? ` for ${preemption.ask.allocationKey}` : "";
    return [[preemption ? `evict (${preemption.rule}${target})` : terminationType, allocationKey]];
  });
}

function describeRequest(request: Request): Phrase[] {
  switch (request.kind) {
    case "ask":
      return [["ask", request.allocationKey]];
    case "removeApplication":
      return [["end", request.applicationID]];
    case "updateGang":
      return [["edit", request.applicationID]];
    case "updateApplication": {
      const { kind: _, applicationID, ...changes } = request;
      return [["update", `${applicationID} ${compact(changes)}`]];
    }
    case "allocation":
      return request.applicationID
        ? [["stopping", request.allocationKey]]
        : [[request.allocationKey, `${request.nodeID} ${compact(request.resourcePerAlloc)}`]];
    case "configure":
      return [["reload", "queues"]];
    case "node": {
      const { action, nodeID, schedulableResource, attributes, windows } = request;
      const change = compact({ ...schedulableResource, ...attributes, windows });
      return [[action, action === "UPDATE" ? `${nodeID} ${change}` : nodeID]];
    }
    case "releaseAllocation": {
      const failed = request.replacementExpected ? "failed (replacement expected)" : "failed";
      const verb = request.terminationType === "STOPPED_BY_RM" ? failed : "stopped";
      return [[verb, request.allocationKey]];
    }
    default:
      return [];
  }
}

function join(phrases: Phrase[]): string {
  return phrases
    .map(([verb, object], i) =>
      verb === phrases[i - 1]?.[0] ? ` ${object}` : `, ${verb} ${object}`,
    )
    .join("")
    .slice(2);
}

const compact = (value: object) => JSON.stringify(value).slice(1, -1).replaceAll('"', "");

const renderNode = ({ id, size, rack, ...more }: NodeSpec) =>
  `${id} ${rack} ${compact({ ...size, ...more })}`;

function renderTime(ms: number): string {
  const rest = new Date(ms).toISOString().slice(13, ms % 1000 === 0 ? 19 : 23);
  return `${Math.floor(ms / 3_600_000)}${rest}`.padStart(9);
}
