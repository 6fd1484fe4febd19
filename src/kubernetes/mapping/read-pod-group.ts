import { noResources } from "../../core/model/resources/resources.js";
import { type Gang, maxMembers, type TaskGroup } from "./gang.js";
import type { ObjectMeta } from "./object-meta.js";
import { readPolicy } from "./read-policy.js";

/** A PodGroup of scheduling.k8s.io/v1alpha2 as raw JSON: the fields that are read. */
export interface PodGroupObject {
  readonly metadata?: ObjectMeta;
  readonly spec?: {
    /** Without `gang`, its pods are placed one by one. */
    readonly schedulingPolicy?: { readonly gang?: { readonly minCount?: number } };
    readonly schedulingConstraints?: { readonly topology?: readonly unknown[] };
    readonly resourceClaims?: readonly unknown[];
  };
}

/** What a PodGroup says about the pods that name it. */
export interface PodGroupFacts {
  readonly namespace: string;
  readonly name: string;
  /** Null: its pods need not start together. */
  readonly gang: Gang | null;
  /** As for a pod: none of its pods is ever placed then. */
  readonly unsupported: string | null;
  readonly warnings: readonly string[];
}

/** Reads a gang of Kubernetes' own, which does not say how large its members are. */
export function readPodGroup({ metadata = {}, spec = {} }: PodGroupObject): PodGroupFacts {
  const { namespace = "", name = "", annotations } = metadata;
  const faults: string[] = [];
  const warnings: string[] = [];
  const { schedulingPolicy = {}, schedulingConstraints = {}, resourceClaims = [] } = spec;
  const minMember = schedulingPolicy.gang?.minCount ?? 0;
  if (minMember > maxMembers) faults.push(`${minMember} members are more than ${maxMembers}.`);
  if ((schedulingConstraints.topology ?? []).length > 0) {
    faults.push("Topology constraints of a PodGroup are not supported.");
  }
  if (resourceClaims.length > 0) faults.push("Resource claims are not supported.");

  const policy = readPolicy(annotations, "Hard", (warning) => warnings.push(warning));
  const isGang = minMember > 0 && faults.length === 0;
  return {
    namespace,
    name,
    gang: isGang ? { taskGroups: [membersOf(name, minMember)], ...policy } : null,
    unsupported: faults.length === 0 ? null : faults.join(" "),
    warnings,
  };
}

function membersOf(name: string, minMember: number): TaskGroup {
  return {
    name,
    minMember,
    minResource: noResources,
    constraints: null,
    labels: {},
    annotations: {},
  };
}
