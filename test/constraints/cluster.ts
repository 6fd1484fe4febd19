import {
  type Book,
  constraintsHost,
  type Labels,
  type Machine,
  type Pod,
} from "../../src/constraints/index.js";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import type { NewAllocation } from "../../src/core/contract/response.js";
import { createState, type StartOptions } from "../../src/core/create-state.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aConfig, aNode, anAllocation, anApplication, anAsk } from "../../src/testing/index.js";

/** A small cluster whose pods have constraints. Requests are held back until the next call. */
export class Cluster implements Book {
  readonly host: HostCallbacks = constraintsHost(this);
  state: SchedulerState;
  /** By the last call. */
  placed: readonly NewAllocation[] = [];
  private readonly pods = new Map<string, Pod>();
  private readonly others = new Map<string, readonly Pod[]>();
  private readonly nobody: readonly Pod[] = [];
  private namespaces: Readonly<Record<string, Labels>> = {};
  private requests: Request[] = [];

  constructor(
    private readonly nodes: Readonly<Record<string, Machine>>,
    options: Partial<StartOptions> = {},
    size = "m=100",
  ) {
    this.state = createState({ profile: "classic", config: aConfig(), ...options });
    this.requests.push(anApplication("x"));
    for (const id of Object.keys(nodes)) this.requests.push(aNode(id, size));
  }

  podOf({ key }: { readonly key: string }): Pod | null {
    return this.pods.get(key) ?? null;
  }

  nodeOf(id: string): Machine | null {
    return this.nodes[id] ?? null;
  }

  othersOn(id: string): readonly Pod[] {
    return this.others.get(id) ?? this.nobody;
  }

  labelsOfNamespace(name: string): Labels {
    return this.namespaces[name] ?? noLabels;
  }

  /** Gives namespaces labels. */
  nameSpaces(namespaces: Readonly<Record<string, Labels>>): this {
    this.namespaces = namespaces;
    return this;
  }

  /** A bound pod. The core does not know a foreign one. */
  put(nodeID: string, pod: Pod, kind: "own" | "foreign" = "own"): this {
    if (kind === "foreign") {
      this.others.set(nodeID, [...this.othersOn(nodeID), pod]);
      return this;
    }
    const key = `put-${this.pods.size}`;
    this.pods.set(key, pod);
    return this.request(anAllocation("x", key, "m=1", nodeID));
  }

  /** What a key stands for. */
  know(key: string, pod: Pod): this {
    this.pods.set(key, pod);
    return this;
  }

  /** Another pod that is wanted. */
  ask(key: string, pod: Pod): this {
    return this.know(key, pod).request(anAsk("x", key, "m=1"));
  }

  /** Anything else. */
  request(...requests: readonly Request[]): this {
    this.requests.push(...requests);
    return this;
  }

  /** One call with all that was asked for. */
  schedule(maxSteps = 1000): this {
    const { requests, state } = this;
    this.requests = [];
    const next = advance(state, { requests, maxSteps }, state.now + 1, this.host);
    this.state = next.state;
    this.placed = next.response.newAllocations;
    return this;
  }

  /** The placements of the keys with a prefix, as `key@node`. */
  standing(prefix = ""): readonly string[] {
    const app = this.state.partitions[0]?.applications.get("x");
    return [...(app?.allocations.rows() ?? [])]
      .map(({ key, nodeID }) => `${key}@${nodeID}`)
      .filter((each) => each.startsWith(prefix) && !each.startsWith("put-"))
      .sort();
  }

  /** The nodes that would take a pod now. */
  nodesFor(pod: Pod): readonly string[] {
    this.schedule();
    return Object.keys(this.nodes).filter((id) => {
      const drained = Object.keys(this.nodes)
        .filter((other) => other !== id)
        .map((other) => aNode(other, "", { action: "DRAIN_NODE" }));
      this.pods.set("probe", pod);
      const requests = [...drained, anAsk("x", "probe", "m=1")];
      const { response } = advance(this.state, { requests }, this.state.now, this.host);
      return response.newAllocations.length > 0;
    });
  }

  /** Why nodes refuse a pod that finds none. */
  reasonsFor(pod: Pod): readonly string[] {
    this.schedule();
    this.pods.set("probe", pod);
    const taken = this.nodesFor(pod).map((id) => aNode(id, "", { action: "DRAIN_NODE" }));
    const requests = [...taken, anAsk("x", "probe", "m=1")];
    const { state } = advance(this.state, { requests }, this.state.now, this.host);
    return obstacles(state, this.host).flatMap(({ obstacle }) =>
      obstacle.kind === "refused" ? obstacle.reasons.map(({ reason }) => reason) : [],
    );
  }
}

const noLabels: Labels = {};
