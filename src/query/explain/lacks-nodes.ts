import type { Obstacle } from "../../core/model/obstacle.js";
import { rootPath } from "../../core/model/queue/tree.js";

/** Whether an ask waits for capacity of the cluster, rather than for a quota or its own gang. */
export function lacksNodes(obstacle: Obstacle): boolean {
  if ("resource" in obstacle) return obstacle.at.kind === "queue" && obstacle.at.path === rootPath;
  return ["no-node", "no-domain", "gang-does-not-pack"].includes(obstacle.kind);
}
