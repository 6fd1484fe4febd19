import type { Millis } from "../../core/base/time.js";
import type { Explanation } from "../../query/explain/explanation.js";
import { isInfeasible } from "../../query/forecast.js";
import { quote, renderDuration, renderSome } from "../../query/render-amount.js";
import { renderExplanation } from "../../query/render-explanation.js";
import { renderObstacleAt } from "../../query/render-obstacle.js";
import type { NamedMember, Outcome } from "../../query/what-if/outcome.js";
import { whatIf } from "../../query/what-if.js";
import { exitCodes, type Io, printResult, warn } from "../io.js";
import type { WhatIfArguments } from "./arguments.js";
import type { QueryContext } from "./context.js";
import { readProposal } from "./proposal.js";
import { runQuery } from "./run-query.js";

/** Prints which applications a change would start, delay or evict. */
export function runWhatIf(query: WhatIfArguments, io: Io): number | Promise<number> {
  return runQuery(query, io, answer);
}

function answer(context: QueryContext, query: WhatIfArguments, io: Io): number {
  const { state, host } = context;
  const { proposal, warnings } = readProposal(context, query);
  warn(io, warnings);
  const outcome = whatIf(state, proposal, host);
  printResult(io, query.json, outcome, renderOutcome(context, outcome, query.span));
  return exitCodes.ok;
}

function renderOutcome(context: QueryContext, outcome: Outcome, span: Millis): readonly string[] {
  const { placed, delayed, evicted, refused, explanations } = outcome;
  const infeasible = outcome.waiting.filter(
    ({ applicationID: id, obstacle }) =>
      isInfeasible(obstacle) && explanations.every(({ applicationID }) => applicationID !== id),
  );
  const later = delayed.filter(({ applicationID: id }) =>
    infeasible.every(({ applicationID }) => applicationID !== id),
  );
  const lines = [
    ...byApplication(context, placed, ({ nodeID }) => ` on ${nodeID}`).map(
      ([id, members]) => `${quote(id)} would start earlier: ${members}.`,
    ),
    ...byApplication(context, later, ({ at, otherwiseAt }) =>
      at === null ? "" : ` by ${renderDuration(at - otherwiseAt)}`,
    ).map(([id, members]) => `${quote(id)} would start later: ${members}.`),
    ...infeasible.map(
      ({ applicationID: id, obstacle }) =>
        `${quote(id)} would not start: ${renderObstacleAt(obstacle, context.state.now)}.`,
    ),
    ...byApplication(context, evicted, () => "").map(
      ([id, members]) => `${quote(id)} would be evicted: ${members}.`,
    ),
    // The asks of a rejected application add nothing to its own rejection.
    ...refused
      .filter(({ reason }, i) => i === 0 || !reason.startsWith("APP_UNKNOWN"))
      .map(({ reason }) => `Rejected: ${reason}.`),
    ...outcome.ignored.flatMap(({ reason }) => (reason ? `Rejected: ${reason}.` : [])),
    ...explanations.map((explanation) => renderWaiting(context, explanation)),
  ];
  return lines.length > 0 ? lines : [`Nothing would change within ${renderDuration(span)}.`];
}

/** Renders an explanation, with a pod's name instead of the internal key of a placeholder. */
function renderWaiting({ cluster }: QueryContext, explanation: Explanation): string {
  const { applicationID, allocationKey } = explanation;
  const [pod] = cluster?.shim.book.applications.get(applicationID)?.members ?? [];
  return renderExplanation({ ...explanation, allocationKey: pod?.facts.name ?? allocationKey });
}

const maxListed = 8;

/** Lists members by application. Omits a gang's placeholders if its pods are known. */
function byApplication<Member extends Omit<NamedMember, "partitionName">>(
  { cluster }: QueryContext,
  members: readonly Member[],
  where: (member: Member) => string,
): readonly (readonly [id: string, members: string])[] {
  return [...Map.groupBy(members, ({ applicationID }) => applicationID)].map(([id, all]) => {
    const pods = all.filter((member) => cluster?.shim.book.pods.has(member.allocationKey));
    const named = pods.length > 0 ? pods : all;
    const names = named.map(
      (member) => `${member.allocationKey.replace(/^.*\//, "")}${where(member)}`,
    );
    return [id, renderSome(names, maxListed)];
  });
}
