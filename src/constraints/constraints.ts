/** Names with values, as on pods, nodes and namespaces. */
export type Labels = Readonly<Record<string, string>>;

/** Placement constraints, with the field names and semantics of a pod spec. */
export interface Constraints {
  /** The labels that a node must have. */
  readonly nodeSelector?: Labels | undefined;
  /** The nodes and pods that the pod must, or prefers to, run on, near or away from. */
  readonly affinity?: Affinity | undefined;
  /** The taints that do not keep the pod away from a node. */
  readonly tolerations?: readonly Toleration[] | undefined;
  /** How evenly the pod and its peers are spread over zones or other domains. */
  readonly topologySpreadConstraints?: readonly TopologySpreadConstraint[] | undefined;
}

/** Node affinity, pod affinity and pod anti-affinity. */
export interface Affinity {
  readonly nodeAffinity?: NodeAffinity | undefined;
  readonly podAffinity?: PodAffinity | undefined;
  readonly podAntiAffinity?: PodAffinity | undefined;
}

/** Required and preferred node affinity. */
export interface NodeAffinity {
  readonly requiredDuringSchedulingIgnoredDuringExecution?: NodeSelector | undefined;
  readonly preferredDuringSchedulingIgnoredDuringExecution?: readonly PreferredNode[] | undefined;
}

/** Nodes that match any of these terms. */
export interface NodeSelector {
  readonly nodeSelectorTerms: readonly NodeSelectorTerm[];
}

/** Selects the nodes that meet all these requirements. A term without any matches no node. */
export interface NodeSelectorTerm {
  /** Requirements on the labels of a node. */
  readonly matchExpressions?: readonly Expression[] | undefined;
  /** Requirements on the fields of a node. The only supported field is `metadata.name`. */
  readonly matchFields?: readonly Expression[] | undefined;
}

/** A preferred node affinity term, with a weight from 1 to 100. */
export interface PreferredNode {
  readonly weight: number;
  readonly preference: NodeSelectorTerm;
}

/** A requirement on one label. */
export interface Expression {
  readonly key: string;
  /** In, NotIn, Exists or DoesNotExist, and for nodes also Gt or Lt. Any other matches nothing. */
  readonly operator: string;
  readonly values?: readonly string[] | undefined;
}

/** Pods by their labels; an empty selector matches all of them. */
export interface LabelSelector {
  readonly matchLabels?: Labels | undefined;
  readonly matchExpressions?: readonly Expression[] | undefined;
}

/** Required and preferred terms of pod affinity or anti-affinity. */
export interface PodAffinity {
  readonly requiredDuringSchedulingIgnoredDuringExecution?: readonly PodTerm[] | undefined;
  readonly preferredDuringSchedulingIgnoredDuringExecution?: readonly PreferredPods[] | undefined;
}

/** Selects pods on nodes with the same value of the label `topologyKey`. */
export interface PodTerm {
  readonly topologyKey: string;
  /** Selects the pods by their labels. Absent: no pod matches. */
  readonly labelSelector?: LabelSelector | undefined;
  /**
   * The namespaces of the pods. Without this and `namespaceSelector`, only the pod's own namespace
   * counts.
   */
  readonly namespaces?: readonly string[] | undefined;
  /** Selects further namespaces by their labels. */
  readonly namespaceSelector?: LabelSelector | undefined;
  /** Only pods that have the same values of these labels as the pod itself match. */
  readonly matchLabelKeys?: readonly string[] | undefined;
  /** Only pods that do not have the same values of these labels as the pod itself match. */
  readonly mismatchLabelKeys?: readonly string[] | undefined;
}

/** A preferred pod affinity term, with a weight from 1 to 100. */
export interface PreferredPods {
  readonly weight: number;
  readonly podAffinityTerm: PodTerm;
}

/** How evenly matching pods are spread over the domains of `topologyKey`. */
export interface TopologySpreadConstraint {
  readonly topologyKey: string;
  /** The largest allowed difference from the domain with the fewest pods. */
  readonly maxSkew: number;
  /** DoNotSchedule refuses; ScheduleAnyway is a preference. */
  readonly whenUnsatisfiable: string;
  /** Selects the pods that are counted. Absent: no pod matches. */
  readonly labelSelector?: LabelSelector | undefined;
  /** Only pods that have the same values of these labels as the pod itself are counted. */
  readonly matchLabelKeys?: readonly string[] | undefined;
  /** With fewer domains than this, the minimum is taken to be 0. */
  readonly minDomains?: number | undefined;
  /** Honor (default): nodes that the pod's selector and affinity refuse do not count. */
  readonly nodeAffinityPolicy?: string | undefined;
  /** Honor: nodes with a taint that the pod does not tolerate do not count. Default: Ignore. */
  readonly nodeTaintsPolicy?: string | undefined;
}

/** What keeps pods away from a node, unless they tolerate it. */
export interface Taint {
  readonly key: string;
  readonly value?: string | undefined;
  /** NoSchedule and NoExecute refuse; PreferNoSchedule is a preference. */
  readonly effect: string;
}

/** Which taints a pod tolerates. */
export interface Toleration {
  /** The key of the tolerated taints. Absent, with the operator Exists: every key. */
  readonly key?: string | undefined;
  /** Equal (default), Exists, or Gt or Lt for a taint value above or below `value`. */
  readonly operator?: string | undefined;
  readonly value?: string | undefined;
  /** The effect of the tolerated taints. Absent: every effect. */
  readonly effect?: string | undefined;
  /** Ignored: it concerns eviction, not placement. */
  readonly tolerationSeconds?: number | undefined;
}
