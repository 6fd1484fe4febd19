import type { Constraints, Expression } from "../../constraints/constraints.js";
import { hasAll, matchesLabels } from "../../constraints/selectors.js";
import { type Flavor, flavorNamesOf } from "../../core/model/partition/flavor.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { type ClusterBook, warnPod } from "../cache/cluster-book.js";
import { type Application, findFirst, firstOf, keyOf, type Pod } from "../cache/entries.js";
import type { GangPlan, PlaceholderSlot } from "../cache/submission.js";
import { fieldKeys } from "../objects/parsing/field-keys.js";
import { quote } from "../objects/parsing/quote.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { isSameJson } from "./same-json.js";

/** The `flavors` field of an ask; undefined for all flavors in their configured order. */
type Accepted = { readonly flavors: readonly string[] } | undefined;

/**
 * The flavors that a pod's required node selectors allow, with those of `ganger/flavors` first.
 * Only the flavors' labels are read, so the answer also holds for nodes that do not exist yet.
 */
export function acceptedFlavors(
  { partition }: ClusterBook,
  pod: Pick<PodFacts, "constraints" | "flavorOrder" | "resources">,
): Accepted {
  if (!partition?.flavorResources?.some((type) => amountOf(pod.resources, type) > 0)) return;
  const all = flavorNamesOf(partition);
  const terms = requiredTermsOf(pod.constraints ?? {});
  const allowed = all.filter((_, i) =>
    terms.some((term) => mayMatch(term, partition.flavors ?? [], i)),
  );
  const preferred = (pod.flavorOrder ?? []).filter((name) => allowed.includes(name));
  const flavors = [...new Set([...preferred, ...allowed])];
  return flavors.length === 0 || isSameJson(flavors, all) ? undefined : { flavors };
}

/**
 * The flavors that a cached pod accepts. A placeholder pod has those of the member it stands for.
 */
export function flavorsOfPod(book: ClusterBook, { facts, application }: Pod): Accepted {
  if (!facts.isPlaceholder || !application?.members.size) return acceptedFlavors(book, facts);
  const flavorsOf = slotFlavors(book, application, application.submission?.plan ?? null);
  const slot = application.submission?.placeholders?.get(facts.name);
  return slot && flavorsOf(slot);
}

/** Finds the flavors of placeholders: those of their template, a peer, or their task group. */
export function slotFlavors(
  book: ClusterBook,
  app: Application,
  plan: GangPlan | null,
): (slot: PlaceholderSlot) => Accepted {
  if (book.partition?.flavors === undefined) return () => undefined;
  const models = new Map<string, PodFacts>();
  const modelOf = (group: string): PodFacts =>
    findFirst(app, (pod) => pod.taskGroupName === group) ?? {
      ...firstOf(app),
      constraints: plan?.gang.taskGroups.find(({ name }) => name === group)?.constraints ?? null,
    };
  return ({ taskGroupName, template, size: resources }) => {
    const model = models.getOrInsertComputed(taskGroupName, () => modelOf(taskGroupName));
    const constraints = (template ?? model).constraints ?? null;
    return acceptedFlavors(book, { constraints, flavorOrder: model.flavorOrder, resources });
  };
}

/** Whether a pod's ask in the core lists other flavors than it should. Resending changes none. */
export function hasStaleFlavors(book: ClusterBook, pod: Pod): boolean {
  const ask = book.partition?.applications.get(pod.facts.applicationID)?.asks.get(keyOf(pod));
  return ask !== undefined && !isSameJson(ask.shape.flavors, flavorsOfPod(book, pod)?.flavors);
}

/** Why `ganger/flavors` is ignored under a queue file without flavors. */
export const noFlavorsHint = "the queue file has no flavors";

/** Warns of the first name in `ganger/flavors` that the queue file does not define. */
export function warnOfUnknownFlavor(book: ClusterBook, pod: PodFacts): void {
  if (pod.flavorOrder === undefined) return;
  const known = flavorNamesOf(book.partition ?? {});
  const unknown = pod.flavorOrder.find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const hint = known.length > 0 ? `the queue file has ${known.join(", ")}` : noFlavorsHint;
  warnPod(book, pod, [`${quote(unknown)} in ${fieldKeys.flavors} is ignored: ${hint}.`]);
}

/** Lists the terms that select a pod's nodes. A node must meet all expressions of one term. */
export function requiredTermsOf({ nodeSelector, affinity }: Constraints): Expression[][] {
  const selected = Object.entries(nodeSelector ?? {}).map(
    ([key, value]): Expression => ({ key, operator: "In", values: [value] }),
  );
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const terms = required?.nodeSelectorTerms ?? [{}];
  return terms.map(({ matchExpressions }) => [...selected, ...(matchExpressions ?? [])]);
}

/** False if a term contradicts the flavor at an index, or selects only nodes of earlier ones. */
function mayMatch(term: readonly Expression[], flavors: readonly Flavor[], index: number): boolean {
  const own = flavors[index]?.nodeLabels ?? {};
  const matchExpressions = term.filter(({ key }) => Object.hasOwn(own, key));
  if (!matchesLabels({ matchExpressions }, own)) return false;
  const earlier = flavors.slice(0, index).map(({ nodeLabels }) => nodeLabels);
  const lists = term.filter(
    ({ key, operator }) => operator === "In" && earlier.some((each) => Object.hasOwn(each, key)),
  );
  const fixed = Object.fromEntries(
    lists.flatMap(({ key, values }) => (values?.length === 1 ? [[key, values.join()]] : [])),
  );
  const isEarlier = (key: string, value: string): boolean =>
    earlier.some((labels) => hasAll({ ...fixed, [key]: value, ...own }, labels));
  return !lists.some(({ key, values }) => values?.every((value) => isEarlier(key, value)));
}
