import { expect } from "vitest";
import { advance, checkStep, obstacles } from "../../../src/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { range } from "./cluster.js";
import { SharedCluster } from "./shared-cluster.js";

/** Nodes of 8 GPUs. A name such as `ax` stands for rack x of zone a. */
export const nodesIn = (names) =>
  names.split(" ").map((rack) => ({ size: 8, attributes: { zone: rack[0], rack } }));

/** Task groups of two members. */
export const pairs = (names, more = {}) =>
  [...names].map((name) => ({ name, minMember: 2, ...more }));

/** A cluster with one tree, `job`. Each call is checked, and repeated from a snapshot. */
export class TreeCluster extends SharedCluster {
  constructor(nodes, queues = { a: {} }, options = {}) {
    super(nodesIn(nodes), queues, { constraints: true, ...options });
    this.observe = ([before, ...call], { state, response }) => {
      expect(checkStep(before, response, state)).toEqual([]);
      const again = advance(restore(snapshot(before)).state, ...call);
      expect(snapshot(again.state)).toEqual(snapshot(state));
    };
  }

  /** @param taskGroups  may also have `asks` (default: `minMember`), `size` and `tags` */
  tree(taskGroups, spec = {}, { queue = "a", ...options } = {}) {
    const declared = taskGroups.map(({ asks, size, tags, ...group }) => group);
    this.together(() => {
      this.gang("job", queue, [], { ...options, spec: { ...spec, taskGroups: declared } });
      for (const { name, minMember, asks = minMember, size, tags } of taskGroups)
        this.add(name, asks, size, tags);
    });
    return this;
  }

  add(group, count = 1, size = 8, tags = {}) {
    const job = this.jobs.get("job");
    const { placeholders = false } = job.options;
    this.send(
      range(count).map(() => this.ask(job, { group, size: { gpu: size }, tags }, placeholders)),
    );
    return this;
  }

  /** The running members of a task group, with their nodes. */
  membersOf(group) {
    const { live, asked } = this.jobs.get("job");
    return [...live].filter(([key]) => asked.get(key).group === group);
  }

  /** How many members of each task group run. */
  counts(groups = "pqr") {
    return [...groups].map((group) => this.membersOf(group).length);
  }

  racksOf(group) {
    const racks = this.membersOf(group).map(
      ([, id]) => this.partition.nodes.get(id).attributes.rack,
    );
    return racks.sort().join(" ");
  }

  /** The shim ends members of a task group. */
  release(group, count, more = {}) {
    const keys = this.membersOf(group)
      .slice(0, count)
      .map(([key]) => key);
    for (const key of keys) this.jobs.get("job").live.delete(key);
    const release = { kind: "releaseAllocation", applicationID: "job", ...more };
    this.send(
      keys.map((allocationKey) => ({
        ...release,
        allocationKey,
        terminationType: "STOPPED_BY_RM",
      })),
    );
    return this;
  }

  loseNodeOf(group) {
    this.loseNode(this.membersOf(group)[0][1].slice(1));
    return this;
  }

  /** The task group of each evicted member of the tree. */
  get evictedGroups() {
    const { asked } = this.jobs.get("job");
    return this.evictions
      .flatMap(({ allocationKey }) => asked.get(allocationKey)?.group ?? [])
      .sort()
      .join("");
  }

  /** The pending reason of a task group. */
  reasonOf(group) {
    const { asked } = this.jobs.get("job");
    return obstacles(this.state, this.host).find(
      ({ allocationKey }) => asked.get(allocationKey)?.group === group,
    )?.obstacle;
  }
}
