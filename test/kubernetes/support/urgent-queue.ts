import type { Json } from "../bed/api.js";
import { ObjectCluster } from "./object-cluster.js";
import { inQueue, merge, queueFile } from "./objects.js";

/** The usual queues, and `root.urgent`, in which a higher priority preempts after a second. */
export const urgentQueueFile = `${queueFile}\
          - name: urgent
            properties: { preemption.withinqueue: enabled, preemption.delay: 1s }
`;

/** Puts a pod into `root.urgent`. */
export const urgent = (priority: number): Json => merge(inQueue("urgent"), { spec: { priority } });

export function urgentCluster(...objects: readonly Json[]): ObjectCluster {
  return new ObjectCluster(objects, {}, urgentQueueFile);
}
