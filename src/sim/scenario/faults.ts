import { optional } from "../../core/base/optional.js";
import { ascending, inOrder } from "../../core/base/order.js";
import { atMostInAll, type NodeFault } from "../workload.js";
import type { NameIndex } from "./name-index.js";
import { longest } from "./scalars.js";
import type { Scenario } from "./schema.js";
import type { ScenarioError } from "./text.js";

/** Expands the node failures in time order, or returns the first error. */
export function expandFaults(
  { faults = [] }: Scenario,
  names: NameIndex,
): NodeFault[] | ScenarioError {
  const expanded: (NodeFault & { readonly entry: number })[] = [];
  for (const [entry, fault] of faults.entries()) {
    const { node, at: first, for: away, every = 0, times = 1, notice } = fault;
    const shared = { backAfterMs: away ?? null, entry, ...optional("noticeMs", notice) };
    const ids = names.find(node)?.ids;
    if (ids === undefined) {
      return { path: ["faults", entry, "node"], message: `there is no node ${node}` };
    }
    if (expanded.length + ids.length * times > atMostInAll.nodes) {
      const message = `are more than ${atMostInAll.nodes} node failures in all`;
      return { path: ["faults"], message };
    }
    if (first + (times - 1) * every > longest) {
      return { path: ["faults", entry], message: "goes on for more than 10000 days" };
    }
    for (let time = 0; time < times; time += 1) {
      const at = first + time * every;
      for (const nodeID of ids) expanded.push({ nodeID, at, ...shared });
    }
  }
  expanded.sort(inTime);
  return checkOverlaps(expanded) ?? expanded.map(({ entry, ...fault }) => fault);
}

const inTime = inOrder<NodeFault>(
  ascending((fault) => fault.at),
  ascending((fault) => fault.nodeID),
);

/** Refuses a failure of a node that is still down. `faults` must be in time order. */
function checkOverlaps(
  faults: readonly (NodeFault & { readonly entry: number })[],
): ScenarioError | undefined {
  const backAt = new Map<string, number>();
  for (const { nodeID, at, backAfterMs, entry } of faults) {
    if (at <= (backAt.get(nodeID) ?? -1)) {
      return { path: ["faults", entry], message: `${nodeID} is lost again before it is back` };
    }
    backAt.set(nodeID, backAfterMs === null ? Infinity : at + backAfterMs);
  }
  return undefined;
}
