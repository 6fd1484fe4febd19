import { type Draft, Immer } from "immer";

export { castDraft, current, type Draft, isDraft } from "immer";

const immer = new Immer({ autoFreeze: true });

/** Returns a frozen copy with the recipe's changes applied. */
export function edit<Value>(value: Value, recipe: (draft: Draft<Value>) => void): Value {
  return immer.produce(value, (draft) => {
    recipe(draft);
  });
}
