import type { PartitionConfig } from "../../core/model/config.js";
import type { FlavorSettings } from "../../core/model/partition/flavor.js";
import type { Bounds } from "./bounds.js";
import type { Place } from "./issue.js";
import type { ParsedQuantity } from "./quantities.js";

/** A parsed partition whose values are not validated yet. */
export interface PartitionDraft {
  readonly place: Place;
  readonly name: string;
  /** Undefined: the key is absent or null. */
  readonly queues: readonly QueueDraft[] | undefined;
  readonly nodeSort: NodeSortDraft | undefined;
  readonly placementRules: readonly RuleDraft[];
  readonly limits: readonly LimitDraft[];
  /** Undefined: the key is absent or null. */
  readonly preemption: PreemptionDraft | undefined;
  readonly topologyLevels: readonly string[];
  readonly flavors: Required<FlavorSettings> & { readonly place: Place };
  readonly resolver: TextDraft;
}

/** A string and its position. Empty if the key is absent. */
export interface TextDraft {
  readonly text: string;
  readonly place: Place;
}

/** How a partition orders its nodes, as written. */
export interface NodeSortDraft {
  readonly place: Place;
  readonly policy: string;
  readonly weights: readonly WeightDraft[];
}

interface WeightDraft {
  readonly type: string;
  readonly weight: number;
  readonly place: Place;
}

/** The preemption switches of a partition, with defaults applied. */
export type PreemptionDraft = NonNullable<PartitionConfig["preemption"]>;

/** A parsed queue whose values are not validated yet. */
export interface QueueDraft extends TemplateDraft {
  readonly name: string;
  readonly parent: boolean;
  readonly queues: readonly QueueDraft[];
  readonly adminAcl: TextDraft;
  readonly submitAcl: TextDraft;
  /** Undefined: the key is absent or null. */
  readonly template: TemplateDraft | undefined;
  readonly limits: readonly LimitDraft[];
}

/** Properties in file order. */
export type PropertiesDraft = ReadonlyMap<string, TextDraft>;

/** The template for dynamic leaf queues, as written. A queue has the same settings, and more. */
export interface TemplateDraft {
  readonly place: Place;
  /** 0: unlimited. */
  readonly maxApplications: number;
  readonly properties: PropertiesDraft;
  /** Undefined: the key is absent or null. */
  readonly guaranteed: AmountsDraft | undefined;
  readonly max: AmountsDraft | undefined;
}

/** Amounts by resource type, as written. */
export interface AmountsDraft {
  readonly place: Place;
  /** The entries that are valid quantities. */
  readonly bounds: Bounds;
  readonly amounts: readonly AmountDraft[];
}

/** The amount of one resource type. */
export interface AmountDraft {
  readonly type: string;
  readonly text: string;
  readonly parsed: ParsedQuantity;
  readonly place: Place;
}

/** A user or group limit, as written. */
export interface LimitDraft {
  readonly place: Place;
  readonly description: string;
  readonly users: readonly TextDraft[];
  readonly groups: readonly TextDraft[];
  readonly maxResources: AmountsDraft | undefined;
  readonly maxApplications: number;
}

/** A placement rule, as written. */
export interface RuleDraft {
  readonly place: Place;
  readonly name: TextDraft;
  readonly create: boolean;
  readonly filter: FilterDraft | undefined;
  readonly parent: RuleDraft | undefined;
  readonly value: TextDraft;
}

/** The user and group filter of a placement rule, as written. */
export interface FilterDraft {
  readonly place: Place;
  readonly type: TextDraft;
  readonly users: readonly TextDraft[];
  readonly groups: readonly TextDraft[];
}
