import type { Millis } from "../../core/base/time.js";
import type { AddApplication } from "../../core/contract/input.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { Gang } from "../objects/declarations/gang.js";

/** One submission of an application to the core. */
export interface Submission {
  /** Null once it has placed a member or lost a placeholder: a new attempt must resubmit. */
  request: AddApplication | null;
  /** Null: its pods are scheduled one by one. */
  readonly plan: GangPlan | null;
  /** The requested queue, which a started application keeps. */
  readonly queueName: string | undefined;
  /** Why only its bound pods are submitted: its PodGroup is missing or invalid. */
  readonly blocker: string | null;
  /** Its placeholders in the core by name, each with its node once it is placed. */
  readonly placeholders: Map<string, PlaceholderSlot & { nodeName?: string }> | null;
  /** Whether the binding of a member has been observed. */
  hasBound: boolean;
  /** All its placed members are being evicted; their replacements wait for the next attempt. */
  isDraining: boolean;
}

/** A declared gang, translated for the core in view of the pods that exist. */
export interface GangPlan {
  readonly gang: Gang;
  readonly declaration: NonNullable<AddApplication["gang"]>;
  readonly slots: readonly PlaceholderSlot[];
  /** The resources of the minimum. */
  readonly total: Resources;
  /** How many more pods must be bound for the start of the gang to be complete. */
  readonly startSize: number;
  /** From `countTiedSurplus`. */
  readonly tiedSurplus: number;
}

/** A placeholder for one gang member that does not exist yet. */
export interface PlaceholderSlot {
  /** The allocation key of the placeholder, and the name of its pod. */
  readonly name: string;
  readonly taskGroupName: string;
  readonly size: Resources;
}

/** The core places a gang in one step, but the API server binds its pods one by one. */
export interface GangStart {
  /** How many more bindings complete the minimum. */
  remaining: number;
  readonly deadline: Millis;
}
