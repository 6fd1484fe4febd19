import type { Millis } from "../core/base/time.js";
import type { Explanation } from "../query/explain/explanation.js";
import { quote, renderDuration, renderSome } from "../query/render-amount.js";
import { renderExplanation } from "../query/render-explanation.js";
import type { NamedMember, Outcome } from "../query/what-if/outcome.js";
import { whatIf } from "../query/what-if.js";
import { ask } from "./ask.js";
import type { Asked } from "./asked.js";
import { exitCodes, type Io, tell } from "./io.js";
import { refuseQueues } from "./load-queues.js";
import { readProposal } from "./proposal.js";
import type { WhatIfArguments } from "./question-arguments.js";

/** Says who would gain and who would lose by a change; returns the exit code. */
export function runWhatIf(question: WhatIfArguments, io: Io): number | Promise<number> {
  return ask(question.source, io, (asked) => answer(asked, question, io));
}

function answer(asked: Asked, question: WhatIfArguments, io: Io): number {
  const { state, host } = asked;
  const read = readProposal(asked, question);
  if (!read.ok) return refuseQueues(read, io);
  const outcome = whatIf(state, read.proposal, host);
  tell(io, question.json, outcome, renderOutcome(asked, outcome, question.span));
  return exitCodes.ok;
}

function renderOutcome(asked: Asked, outcome: Outcome, span: Millis): readonly string[] {
  const { placed, delayed, evicted, refused, explanations } = outcome;
  const lines = [
    ...byApplication(asked, placed, ({ nodeID }) => ` on ${nodeID}`).map(
      ([id, members]) => `${quote(id)} would start earlier: ${members}.`,
    ),
    ...byApplication(asked, delayed, () => "").map(
      ([id, members]) => `${quote(id)} would start later: ${members}.`,
    ),
    ...byApplication(asked, evicted, () => "").map(
      ([id, members]) => `${quote(id)} would be evicted: ${members}.`,
    ),
    ...refused.map(({ reason }) => `Rejected: ${reason}.`),
    ...explanations.map((explanation) => renderWaiting(asked, explanation)),
  ];
  return lines.length > 0 ? lines : [`Nothing would change within ${renderDuration(span)}.`];
}

/** A gang is asked for by its seats, of whose names nobody knows. */
function renderWaiting({ cluster }: Asked, explanation: Explanation): string {
  const { applicationID, allocationKey } = explanation;
  const [pod] = cluster?.shim.book.applications.get(applicationID)?.members ?? [];
  return renderExplanation({ ...explanation, allocationKey: pod?.facts.name ?? allocationKey });
}

const mostNamed = 8;

/**
 * Each application with its members, by name. The seats of a gang are left out where its pods are
 * known.
 */
function byApplication<Member extends Omit<NamedMember, "partitionName">>(
  { cluster }: Asked,
  members: readonly Member[],
  where: (member: Member) => string,
): readonly (readonly [id: string, members: string])[] {
  const ids = new Set(members.map(({ applicationID }) => applicationID));
  return [...ids].map((id) => {
    const all = members.filter(({ applicationID }) => applicationID === id);
    const pods = all.filter((member) => cluster?.shim.book.pods.has(member.allocationKey));
    const named = pods.length > 0 ? pods : all;
    const names = named.map(
      (member) => `${member.allocationKey.replace(/^.*\//, "")}${where(member)}`,
    );
    return [id, renderSome(names, mostNamed)];
  });
}
