import { expect, onTestFinished } from "vitest";
import { explain } from "../../../src/index.js";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { Cluster, guaranteed } from "./cluster.js";

/** Queues with these guarantees and equal properties. A guarantee of 0 stands for none. */
export const tenants = (guarantees, properties = {}) =>
  Object.fromEntries(
    Object.entries(guarantees).map(([name, size]) => [
      name,
      { ...(size && guaranteed(size)), properties },
    ]),
  );

export const consolidation = (value) => ({ "preemption.consolidation": value });
export const fence = { "priority.policy": "fence" };
export const newer = { "preemption.withinqueue": "newer" };
export const fairShare = { "fairshare.reclaim": "enabled" };

const queueList = (queues) =>
  Object.entries(queues).map(([name, { guaranteed, max, queues: children, ...rest }]) => ({
    ...rest,
    name,
    resources: { guaranteed, max },
    queues: children && queueList(children),
  }));

/** Reads the queues as a queue file, so that properties are validated and inherited. */
export function configOf(queues, properties = {}, partition = {}) {
  const root = { name: "root", submitacl: "*", properties, queues: queueList(queues) };
  const decoded = decodeConfig(
    JSON.stringify({ partitions: [{ name: "default", queues: [root], ...partition }] }),
  );
  if (!decoded.ok) throw new Error(decoded.issues[0].message);
  return decoded.config;
}

/** A cluster whose victims all ask again. Its invariants are checked when the test ends. */
export class SharedCluster extends Cluster {
  constructor(nodes, queues = { a: {} }, { root, partition, ...options } = {}) {
    super(nodes, queues, { ...options, config: configOf(queues, root, partition) });
    onTestFinished(() => expect(this.faults).toEqual([]));
  }

  gang(id, queue, groups, options = {}) {
    super.gang(id, queue, groups, { retry: true, ...options });
  }

  /** The rule of each eviction. */
  get rules() {
    return this.evictions.map(({ preemption }) => preemption.rule);
  }

  explain(applicationID) {
    return explain(this.state, { applicationID }, this.host);
  }

  /** Continues from a snapshot. */
  restart() {
    this.state = restore(snapshot(this.state)).state;
  }
}
