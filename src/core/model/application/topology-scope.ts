import type { GangSpec, GangTaskGroup, TopologyRequest } from "./gang.js";

/** A topology request with its task groups, and the requests nested in it. */
export interface TopologyScope {
  /** Includes the preferred level and the segments that it inherits. */
  readonly request: TopologyRequest;
  readonly parent: TopologyScope | undefined;
  /** The task groups that no inner scope covers, in the declared order. Segments span them. */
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

/** Returns a text that is equal for two gangs if their topology and task groups are equal. */
export function topologyTextOf(gang: GangSpec | undefined): string {
  return JSON.stringify([gang?.topology, gang?.taskGroups]);
}

/**
 * Returns the request that the parts of a scope inherit: all but the required level, which confines
 * them as a whole.
 */
export function inheritedFrom({ request }: TopologyScope): TopologyRequest {
  const { required: _, ...inherited } = request;
  return inherited;
}

/** The requests of a scope and of those around it, innermost first. */
export function requestsAround(scope: TopologyScope | undefined): TopologyRequest[] {
  return scope === undefined ? [] : [scope.request, ...requestsAround(scope.parent)];
}
