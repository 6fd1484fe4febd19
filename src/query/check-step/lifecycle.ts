import type { AcceptedApplication, UpdatedApplication } from "../../core/contract/response.js";
import type { Application } from "../../core/model/application/application.js";
import { isTerminal } from "../../core/model/profile/life-cycle.js";
import { profileTable } from "../../core/model/profile/profiles.js";
import { isSameSubmission, type Step, type StepRule } from "./step.js";

/** Checks that an application follows the state transitions of the profile. */
function* statesAreAPath(step: Step): Iterable<string> {
  const messages = messagesById(step);
  const ids = new Set([
    ...step.before.applications.keys(),
    ...step.after.applications.keys(),
    ...messages.keys(),
  ]);
  for (const id of ids) yield* pathOf(step, id, messages.get(id) ?? []);
}

/** The rules about the states of applications. */
export const lifecycleRules: readonly StepRule[] = [statesAreAPath];

type Message = AcceptedApplication | UpdatedApplication;

/** The state of an application according to the effects; a reported end is `announced`. */
type ReportedState = Pick<Application, "state" | "announced">;

function messagesById({ before, response }: Step): Map<string, Message[]> {
  const messages = response.effects
    .filter(
      (effect) => effect.kind === "acceptedApplication" || effect.kind === "updatedApplication",
    )
    .filter(({ partitionName }) => partitionName === before.name);
  return Map.groupBy(messages, ({ applicationID }) => applicationID);
}

function* pathOf(step: Step, id: string, messages: readonly Message[]): Iterable<string> {
  let life: ReportedState | undefined = step.before.applications.get(id);
  for (const message of messages) {
    const violation = checkMessage(step, life, message);
    if (violation !== undefined) yield `I-24 ${id} ${violation}`;
    life = stateAfter(life, message);
  }
  const wasAccepted = messages.some((message) => message.kind === "acceptedApplication");
  const violation = checkFinalState(step, id, life, wasAccepted);
  if (violation !== undefined) yield `I-24 ${id} ${violation}`;
}

function checkMessage(
  step: Step,
  life: ReportedState | undefined,
  message: Message,
): string | undefined {
  if (message.kind === "acceptedApplication") {
    return maySilentlyEnd(step, life) ? undefined : `accepted while it is ${life?.state}`;
  }
  const { state } = message;
  if (life === undefined) return `is reported to be ${state} and does not exist`;
  if (life.announced !== null) return `is reported to be ${state} after ${life.announced}`;
  const moves = Object.values(profileTable(step.profile).moves[life.state] ?? {});
  const isMove = state !== life.state && moves.includes(state);
  return isMove ? undefined : `went from ${life.state} to ${state}`;
}

function stateAfter(life: ReportedState | undefined, message: Message): ReportedState {
  if (message.kind === "acceptedApplication") return { state: "New", announced: null };
  if (!isTerminal(message.state)) return { state: message.state, announced: null };
  return { state: life?.state ?? message.state, announced: message.state };
}

function checkFinalState(
  step: Step,
  id: string,
  life: ReportedState | undefined,
  wasAccepted: boolean,
): string | undefined {
  const app = step.after.applications.get(id);
  if (app === undefined) {
    return maySilentlyEnd(step, life) ? undefined : `ended unreported from ${life?.state}`;
  }
  if (life === undefined) return `is ${app.state} and was never reported as accepted`;
  if (life.state !== app.state) return `is ${app.state}, reported ${life.state}`;
  if (life.announced !== app.announced)
    return `announced ${app.announced}, reported ${life.announced}`;
  return wasAccepted === existedBefore(step, app)
    ? "does not match its reported submission"
    : undefined;
}

function existedBefore({ before }: Step, app: Application): boolean {
  return isSameSubmission(app, before.applications.get(app.id));
}

function maySilentlyEnd({ profile }: Step, life: ReportedState | undefined): boolean {
  return life === undefined || life.announced !== null || !profile.choices.tellsRemoval;
}
