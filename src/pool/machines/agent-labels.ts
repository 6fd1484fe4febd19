// The node labels that come from a machine's agent. They are stored with the node, so a scheduler
// that takes over knows them too.

import type { Node } from "../../core/model/node/node.js";

/** The label with the address of the agent. */
export const agentLabel = "ganger/agent";

/**
 * The label of an agent that can run several members on one GPU. When one of them ends, an agent of
 * 0.16 or earlier takes the others for processes outside the pool.
 */
export const sharesGpusLabel = "ganger/shares-gpus";

/** Whether a machine has an agent that cannot run parts of a GPU. */
export function hasOldAgent(labels: Node["attributes"]): boolean {
  return agentLabel in labels && !(sharesGpusLabel in labels);
}

/** Those of a node's labels that its agent has set. */
export function agentLabelsOf(labels: Node["attributes"] = {}): Node["attributes"] {
  return Object.fromEntries(
    Object.entries(labels).filter(([key]) => key === agentLabel || key === sharesGpusLabel),
  );
}
