import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { SchedulerState } from "../../src/core/model/state.js";
import { restore } from "../../src/protocol/restore.js";
import { snapshot } from "../../src/protocol/snapshot.js";
import { type Script, scripts } from "../reference/script.js";
import { costly } from "../support/tiers.js";

interface Damage {
  readonly kind: "drop" | "repeat" | "move" | "change";
  /** Which line, and which value in it. */
  readonly line: number;
  readonly value: number;
  /** What stands there then; a number means another value of the snapshot. */
  readonly by: string | number;
}

const odd = ["0", "1", "2", "7", "-1", "0.5", "1e300", "1e999", "9007199254740993", "null", "true"];

const damages: fc.Arbitrary<Damage> = fc.record({
  kind: fc.constantFrom("drop", "repeat", "move", "change", "change", "change", "change"),
  line: fc.nat(),
  value: fc.nat(),
  by: fc.oneof(fc.nat(), fc.constantFrom(...odd)),
});

/** A text, number or word that stands as a value in a line. */
const valueIn = /(?<=[:[,])(?:-?\d[\d.e+]*|"(?:[^"\\]|\\.)*"|true|false|null)(?=[,}\]])/g;

/** The last line is written anew: it would give away that others are missing. */
function damaged(whole: readonly string[], { kind, line, value, by }: Damage): string[] {
  const lines = whole.slice(0, -1);
  const at = line % lines.length;
  const text = lines[at] ?? "";
  if (kind === "drop") lines.splice(at, 1);
  else if (kind === "repeat") lines.splice(at, 0, text);
  else if (kind === "move") lines.splice(value % lines.length, 0, ...lines.splice(at, 1));
  else {
    const values = lines.flatMap((one) => one.match(valueIn) ?? []);
    const other = typeof by === "string" ? by : (values[by % values.length] ?? "");
    const place = value % (text.match(valueIn)?.length ?? 1);
    let seen = 0;
    lines[at] = text.replace(valueIn, (old) => (seen++ === place ? other : old));
  }
  return [...lines, `{"end":{"lines":${lines.length}}}\n`];
}

/** The rest of a script, and then a day. */
function goOn(script: Script, from: SchedulerState, calls: Script["calls"]): void {
  let state = from;
  for (const { at, requests, maxSteps } of calls) {
    if (at >= state.now) state = script.advance(state, { requests, maxSteps }, at).state;
  }
  if (state.now < 1e12) script.advance(state, {}, state.now + 86_400_000);
}

test("X-01 a damaged snapshot is rejected or gives a usable state", costly, async () => {
  const outcomes = { refused: 0, accepted: 0 };
  const many = fc.array(damages, { minLength: 20, maxLength: 20 });
  await fc.assert(
    fc.property(scripts, fc.nat(), many, (script, when, each) => {
      const count = when % (script.calls.length + 1);
      const state = script.calls[count - 1]?.after ?? script.start();
      const lines = [...snapshot(state)];
      for (const damage of each) {
        const restored = restore(damaged(lines, damage));
        outcomes[restored.ok ? "accepted" : "refused"] += 1;
        if (restored.ok) goOn(script, restored.state, script.calls.slice(count));
      }
    }),
    { numRuns: 60, seed: 2021 },
  );
  expect(outcomes.refused).toBeGreaterThan(outcomes.accepted);
  expect(outcomes.accepted).toBeGreaterThan(100);
});
