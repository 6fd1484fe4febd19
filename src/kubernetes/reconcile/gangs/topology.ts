import { labelOf } from "../../../constraints/selectors.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Topology, TopologyRequest } from "../../objects/declarations/gang.js";
import type { Texts } from "../../objects/parsing/object-meta.js";
import { quote } from "../../objects/parsing/quote.js";
import type { Report } from "../../objects/parsing/read-amounts.js";

/** Translates a request into node attribute keys. An unknown Volcano tier is reported. */
export function resolveTopology(
  book: ClusterBook,
  request: TopologyRequest | undefined,
  refuse: Report,
  warn: Report,
): Topology | undefined {
  if (request === undefined) return undefined;
  const { tier, hierarchy = "", required, preferred, segment } = request;
  const configured = book.partition?.topologyLevels ?? [];
  if (tier !== undefined) {
    const key = findTier(configured, tier.level);
    if (key !== undefined) return tier.isHard ? { required: key } : { preferred: key };
    const problem = `network tier ${quote(tier.level)} is not in topologylevels of queues.yaml`;
    if (tier.isHard) refuse(problem);
    else warn(`${problem} and is ignored.`);
    return undefined;
  }
  const levels = book.hierarchies.get(hierarchy) ?? [];
  const keyOf = (level: string) =>
    configured.includes(level) ? level : levels.slice(0, levels.indexOf(level) + 1).join() || level;
  return {
    ...(required && { required: keyOf(required) }),
    ...(preferred && { preferred: keyOf(preferred) }),
    ...(segment && { segment }),
  };
}

/**
 * Finds the level of a Volcano tier. Tier 1 is the narrowest. A name is a label key, with or
 * without its prefix.
 */
function findTier(levels: readonly string[], tier: number | string): string | undefined {
  if (typeof tier === "number") return levels[levels.length - tier];
  return levels.find((key) => key === tier || key.endsWith(`/${tier}`));
}

/**
 * The attributes of a node: its labels, and its path down to each level of each KAI Topology, so
 * that racks of the same name in two zones are two domains.
 */
export function attributesOf({ hierarchies }: ClusterBook, labels: Texts): Texts {
  if (hierarchies.size === 0) return labels;
  const paths = [...hierarchies.values()].flatMap((levels) =>
    levels.flatMap((_, depth) => {
      const keys = levels.slice(0, depth + 1);
      const values = keys.map((key) => labelOf(labels, key));
      return values.includes(undefined) ? [] : [[keys.join(), values.join()]];
    }),
  );
  return { ...labels, ...Object.fromEntries(paths) };
}
