import * as z from "zod";
import type { PartitionConfig, QueueConfig, SchedulerConfig } from "../core/model/config.js";
import type { Flavor } from "../core/model/partition/flavor.js";
import type { NodeSort } from "../core/model/partition/partition.js";
import type { PlacementFilter, PlacementRule } from "../core/model/partition/placement-rule.js";
import type { Limit } from "../core/model/queue/limit.js";
import type { QueueTemplate } from "../core/model/queue/template.js";
import { atMost } from "./at-most.js";
import { isBounded } from "./bounded.js";
import { tags } from "./input/applications.js";
import { entriesOf, type Fields, list, strict, texts } from "./input/records.js";
import { report } from "./input/report.js";
import { int32, text } from "./input/scalars.js";

/** Numbers by resource type. Zeros are kept, because a maximum of 0 differs from none. */
function numbersByType(isGood: (number: number) => boolean) {
  return z.unknown().transform((value, context): Readonly<Record<string, number>> => {
    const record: Record<string, number> = Object.create(null);
    for (const [type, number] of entriesOf(value, Number.POSITIVE_INFINITY, context)) {
      if (typeof number === "number" && isGood(number)) record[type] = number + 0;
      else report(context, "BAD_QUANTITY", "expected a non-negative number", [type]);
    }
    return Object.freeze(record);
  });
}

/** Decodes a maximum or a guarantee. */
export const bounds = numbersByType((number) => Number.isInteger(number) && number >= 0);
const weights = numbersByType((number) => Number.isFinite(number) && number >= 0);

/** Decodes how nodes are ordered. */
export const nodeSort = strict({
  policy: z.enum(["fair", "binpacking"]),
  weights,
} satisfies Fields<NodeSort>);

/** May exceed 2^53, because it is never summed. */
const count = z.number().refine((number) => Number.isInteger(number) && number >= 0);

/**
 * Decoders for the settings that hold free text.
 *
 * @param maxLength  of each text; a snapshot has no limit, because `createState` has none
 */
export function textSettings(maxLength: number) {
  const properties = texts(atMost.requests, maxLength, Math.max(maxLength, atMost.property));
  const names = list(text(maxLength), atMost.requests);
  const template = strict({
    maxApplications: count,
    properties,
    guaranteed: bounds.nullable(),
    max: bounds.nullable(),
  } satisfies Fields<QueueTemplate>);
  const limit = strict({
    description: text(maxLength),
    users: names,
    groups: names,
    maxResources: bounds.nullable(),
    maxApplications: count,
  } satisfies Fields<Limit>);
  const filter = strict({
    type: z.enum(["allow", "deny"]),
    users: names,
    groups: names,
  } satisfies Fields<PlacementFilter>);
  const placementRule: z.ZodType<PlacementRule, unknown> = strict({
    name: z.enum(["provided", "user", "fixed", "tag"]),
    create: z.boolean(),
    filter: filter.nullable(),
    parent: z.lazy(() => placementRule.nullable()),
    value: text(maxLength),
  } satisfies Fields<PlacementRule>);
  return { properties, names, template, limit, placementRule };
}

const { properties, names, template, limit, placementRule } = textSettings(atMost.text);

const queue: z.ZodType<QueueConfig, unknown> = strict({
  name: text(atMost.id),
  parent: z.boolean().optional(),
  queues: z.lazy(() => list(queue, atMost.requests)).optional(),
  max: bounds.optional(),
  guaranteed: bounds.optional(),
  applicationSortPolicy: z.enum(["fifo", "fair", "stateaware", "due"]).optional(),
  prioritySort: z.boolean().optional(),
  priorityPolicy: z.enum(["default", "fence"]).optional(),
  priorityOffset: int32.optional(),
  maxApplications: count.optional(),
  properties: properties.optional(),
  submitAcl: text(atMost.text).optional(),
  adminAcl: text(atMost.text).optional(),
  template: template.optional(),
  limits: list(limit, atMost.requests).optional(),
} satisfies Fields<QueueConfig>);

/** Decodes the preemption switches of a partition. */
export const preemption = strict({
  enabled: z.boolean(),
  quotaEnabled: z.boolean(),
} satisfies Fields<NonNullable<PartitionConfig["preemption"]>>);

const flavor = strict({ name: text(atMost.id), nodeLabels: tags } satisfies Fields<Flavor>);

const partition = strict({
  name: text(atMost.id),
  nodeSort: nodeSort.optional(),
  placementRules: list(placementRule, atMost.requests).optional(),
  preemption: preemption.optional(),
  topologyLevels: names.optional(),
  flavorResources: names.optional(),
  flavors: list(flavor, atMost.requests).optional(),
  root: queue,
} satisfies Fields<PartitionConfig>);

const config = strict({
  partitions: list(partition, atMost.requests),
} satisfies Fields<SchedulerConfig>);

/** Decodes a configuration in the form the core takes, as a trace holds it. */
export const schedulerConfig = z
  .unknown()
  .refine(isBounded, "nested too deeply, or too large")
  .pipe(config) satisfies z.ZodType<SchedulerConfig, unknown>;
