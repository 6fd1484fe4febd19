import { must } from "../core/base/fail.js";
import type { AskSet } from "../core/index/entries.js";
import type { View } from "../core/ledger/view.js";
import { findAsk } from "./explain/find-ask.js";
import type { Question } from "./explain.js";
import { demandFor } from "./obstacles/describe-failure.js";
import { findPlacesInWay } from "./obstacles/held-places.js";
import { quote } from "./render-amount.js";
import { expectedMembers } from "./render-explanation.js";

/**
 * Names a held place without which an ask would start, in a clause such as `quota is held for a
 * replacement member of "train"`. Equivalent asks share one search.
 */
export function heldPlaceFinder(view: View): (question: Question) => string | undefined {
  const known = new Map<AskSet, string | undefined>();
  return (question) => {
    const found = findAsk(view, question);
    if (found === undefined || found.ask.app.partition.holding.size === 0) return undefined;
    const { ask, askSet } = found;
    if (known.has(askSet)) return known.get(askSet);
    known.set(askSet, undefined);
    const [place] = findPlacesInWay(view, demandFor(view, ask)).places;
    if (place === undefined) return undefined;
    const { app, node } = place;
    const { purpose } = must(app.held?.get(place), "a held place has its terms");
    const what = node === null ? "quota" : `capacity on node ${quote(node.id)}`;
    const holder = `${expectedMembers[purpose]} of ${quote(app.submission.id)}`;
    return known.set(askSet, `${what} is held for ${holder}`).get(askSet);
  };
}
