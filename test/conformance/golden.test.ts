import { describe, expect } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState, type StartOptions } from "../../src/core/create-state.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import { pathToRoot } from "../../src/core/model/queue/tree.js";
import { decodeConfig } from "../../src/protocol/config/decode-config.js";
import { checkStep } from "../../src/query/check-step.js";
import { encodeEffects } from "../../src/wire/index.js";
import { eventFaults } from "../support/event-book.js";
import { callbacksOf, type Golden, readGolden, toRequests } from "../support/golden.js";
import { goldenFactsOf, renderGoldenEffect } from "../support/render-golden.js";
import { renderMessage } from "../support/render-message.js";
import { testMany } from "../support/tiers.js";

const recorded = ["cycle", "gang", "preemption", "queues", "random"].flatMap(readGolden);

/** YuniKorn ignores a maximum of only zeros. By run, the queue that has one, and its application. */
const zeroMaximums = {
  "q-quota-all-zero": ["root.a", "x"],
  "q-dynamic-tags-bad": ["root.d.n2", "x2"],
};

const runs = recorded.map((run) => {
  if (run.name === "q-dynamic-tags-guaranteed") return withKeptMaximum(run);
  return run.name in zeroMaximums ? withZeroMaximum(run, ...zeroMaximums[run.name]) : run;
});

describe("modern does what the reference scheduler was recorded to do", () => {
  testMany(runs.map((run): [string, Golden] => [titleOf(run), run]))("%s", (_, run) => {
    const callbacks = callbacksOf(run);
    let state = createState({ ...startOf(run), profile: "modern" });
    for (const [i, { at, requests, effects, state: facts }] of run.steps.entries()) {
      const input = { requests: requests.flatMap(toRequests) };
      const { state: next, response } = advance(state, input, at, callbacks);
      const seen = response.effects.map(renderGoldenEffect);
      const step = `step ${i} at ${at}`;

      expect({ step, effects: seen.filter(isOrdered) }).toEqual({
        step,
        effects: effects.filter(isOrdered),
      });
      expect({ step, answers: seen.filter(isAnswer).sort() }).toEqual({
        step,
        answers: effects.filter(isAnswer).sort(),
      });
      const heard = encodeEffects(response.effects).flatMap(renderMessage);
      expect({ step, heard: heard.filter(isHeardInTurn) }).toEqual({
        step,
        heard: effects.filter(isHeardInTurn),
      });
      expect({ step, facts: goldenFactsOf(next) }).toEqual({ step, facts });
      expect({
        step,
        broken: [...checkInvariants(next), ...checkStep(state, response, next)],
      }).toEqual({ step, broken: [] });
      const told = advance({ ...state }, { ...input, events: true }, at, callbacks);
      expect({ step, response: told.response }).toEqual({ step, response });
      expect({ step, faults: eventFaults(state, told) }).toEqual({ step, faults: [] });
      state = next;
    }
  });
});

/** Q-57, a deliberate difference: the run as recorded, except that the one ask in that queue waits. */
function withZeroMaximum(run: Golden, path: string, id: string): Golden {
  const steps = structuredClone(run.steps);
  for (const step of steps) {
    const queue = step.state.queues[path];
    if (queue?.dynamic) queue.max = { memory: 0 };
    keepPending(step, path, id);
  }
  return { ...run, about: "unlike in YuniKorn, zero is a maximum", steps };
}

/** Q-102, a deliberate difference: the last application's tag leaves the maximum, so its ask waits. */
function withKeptMaximum(run: Golden): Golden {
  const steps = structuredClone(run.steps);
  steps.at(-1).state.queues["root.d.n1"].max = { memory: 20 };
  keepPending(steps.at(-1), "root.d.n1", "x3");
  return { ...run, about: "unlike in YuniKorn, a tag changes only its own setting", steps };
}

/** Edits a recorded step so that the only ask of an application is not placed. */
function keepPending(step, path: string, id: string): void {
  const { applications, queues, nodes } = step.state;
  const app = applications[id];
  const { memory = 0 } = app?.allocated ?? {};
  if (memory === 0) return;
  const add = (owner, field: string, amount: number) => {
    const sum = (owner[field].memory ?? 0) + amount;
    owner[field] = sum === 0 ? {} : { memory: sum };
  };
  for (const owner of [app, ...pathToRoot(path).map((each) => queues[each])]) {
    add(owner, "allocated", -memory);
    add(owner, "pending", memory);
  }
  add(nodes.n1, "allocated", -memory);
  add(nodes.n1, "available", memory);
  app.state = "Accepted";
  if (step.effects.includes(`U(${id}, Running)`))
    step.effects = step.effects.filter((text) => !/^N\(|Running/.test(text));
}

function titleOf({ name, rules, about }: Golden): string {
  return `${rules.join(", ")} ${name}: ${about}`;
}

function startOf(run: Golden): StartOptions {
  const decoded = decodeConfig(run.config);
  if (!decoded.ok) throw new Error(`the configuration of ${run.name} is refused`);
  const { config, checksum } = decoded;
  return checksum === null ? { config } : { config, checksum };
}

/** States, placements and releases: their order counts. */
function isOrdered(text: string): boolean {
  return /^[UNR]\(/.test(text);
}

/** Acceptances and rejections: they have no order against the others. */
function isAnswer(text: string): boolean {
  return !isOrdered(text);
}

/** All but refused members, which may come later, and configurations, of which no shim hears. */
function isHeardInTurn(text: string): boolean {
  return !/^(RA|CA|CX)/.test(text);
}
