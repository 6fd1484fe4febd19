import type { GangSpec, GangTaskGroup, TopologyRequest } from "./gang.js";

/** The task groups that one topology request covers. Source: B-40. */
export interface TopologyScope {
  /** Includes the preferred level and the segments that it inherits. */
  readonly request: TopologyRequest;
  readonly parent: TopologyScope | undefined;
  /** Those that no inner scope covers, in the declared order. Its segments span them. */
  readonly groups: GangTaskGroup[];
  readonly children: TopologyScope[];
}

/** The scope of a gang, and the innermost scope of each of its task groups. */
export interface TopologyScopes {
  readonly root: TopologyScope;
  readonly byGroup: ReadonlyMap<string, TopologyScope>;
}

/** Arranges the topology requests of a gang as a tree. */
export function topologyScopesOf({ taskGroups, topology }: GangSpec): TopologyScopes {
  const root: TopologyScope = {
    request: topology ?? {},
    parent: undefined,
    groups: [],
    children: [],
  };
  const byGroup = new Map<string, TopologyScope>();
  for (const group of taskGroups) {
    const parent = byGroup.get(group.parent ?? "") ?? root;
    const scope: TopologyScope = group.topology
      ? {
          request: { ...inheritedFrom(parent), ...group.topology },
          parent,
          groups: [],
          children: [],
        }
      : parent;
    if (scope !== parent) parent.children.push(scope);
    scope.groups.push(group);
    byGroup.set(group.name, scope);
  }
  return { root, byGroup };
}

/** Equal for declarations that constrain their members alike. */
export function topologyTextOf(gang: GangSpec | undefined): string {
  return JSON.stringify([gang?.topology, gang?.taskGroups]);
}

/** What the parts of a scope inherit. Its required level confines them as a whole. */
export function inheritedFrom({ request }: TopologyScope): TopologyRequest {
  const { required: _, ...inherited } = request;
  return inherited;
}

/** The requests of a scope and of those around it, innermost first. */
export function requestsAround(scope: TopologyScope | undefined): TopologyRequest[] {
  return scope === undefined ? [] : [scope.request, ...requestsAround(scope.parent)];
}
