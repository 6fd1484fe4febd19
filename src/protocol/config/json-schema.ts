// This file describes queues.yaml as a JSON Schema. Editors use it for completion, tooltips and
// simple checks. The scheduler does not: `decodeConfig` validates a file with code of its own.
//
// Zod's `.describe` gives a key its tooltip, and `.meta({ id })` makes a schema a named definition
// that other parts refer to. Most values may be null, because YAML reads a key without a value as
// null.

import * as z from "zod";
import type { keys } from "./keys.js";

/**
 * Requires exactly one schema for each key of a kind of mapping. `keys` is the list that
 * `decodeConfig` uses too, so the compiler notices a key that is missing here.
 */
type FieldsOf<Kind extends keyof typeof keys> = Readonly<
  Record<(typeof keys)[Kind][number], z.ZodType>
>;

/** A value that is read as text. Any scalar will do, so that `name: 2024` needs no quotes. */
const text = z.union([z.string(), z.number(), z.boolean(), z.null()]).meta({ id: "text" });
const queueName = z
  .union([z.string().regex(/^[a-zA-Z0-9_:#/@-]{1,64}$/), z.number(), z.boolean()])
  .describe("Letters, digits and _:#/@-, up to 64 of them; letter case does not matter.");

/** A boolean, also in the spellings of YAML 1.1, such as `yes` and `off`. */
const flag = z
  .union([
    z.boolean(),
    z.string().regex(/^(?:y|Y|yes|Yes|YES|on|On|ON|n|N|no|No|NO|off|Off|OFF)$/),
    z.null(),
  ])
  .meta({ id: "flag" });

const count = z.int().min(0).nullable().describe("A whole number; 0 or absent: no ceiling.");

const texts = z.array(text).nullable().meta({ id: "texts" });

const quantity = z
  .union([z.int().min(0), z.string().regex(/^\s*[0-9]+\s*(?:[kMGTPE]|[KMGTPE]i)?\s*$/)])
  .meta({ id: "quantity" })
  .describe("An integer with a suffix such as k, M, G, Ki, Mi, Gi.");

/** An amount of `vcore` (CPU), the only resource that may have the suffix `m`. */
const cores = z
  .union([z.int().min(0), z.string().regex(/^\s*[0-9]+\s*(?:[mkMGTPE]|[KMGTPE]i)?\s*$/)])
  .meta({ id: "cores", description: "Whole cores, or thousandths with the suffix m." });

/** Amounts by resource type, such as `{ vcore: 500m, memory: 4Gi }`. */
const amounts = z
  .object({ vcore: cores.optional() })
  .catchall(quantity)
  .meta({
    // `vcore@fast`, the cores of one flavor, is counted like `vcore`. Zod cannot say that, so
    // this is plain JSON Schema.
    patternProperties: {
      "^vcore@": { $ref: "#/definitions/cores" },
      "^(?!vcore(@|$))": { $ref: "#/definitions/quantity" },
    },
  })
  .nullable()
  .meta({ id: "amounts" })
  .describe("By type. In a max, an absent type is unlimited, and 0 forbids its type.");

const properties = z
  .object({
    "application.sort.policy": text.describe("fifo, fair or due; a fair leaf takes no gangs."),
    "application.sort.priority": text.describe("enabled or disabled."),
    "priority.policy": text.describe("default or fence."),
    "priority.offset": text.describe("A 32-bit integer."),
    "preemption.policy": text.describe("default, fence or disabled."),
    "preemption.delay": text.describe("A duration such as 30s or 1m30s."),
    "preemption.withinqueue": text.describe("enabled, newer or disabled (default)."),
    "preemption.consolidation": text.describe("guaranteed, always or disabled (default)."),
    "preemption.minruntime": text.describe(
      "How long work runs before it can be preempted, such as 30m.",
    ),
    "preemption.maxgraceperiod": text.describe(
      "The longest grace period of a victim, and the longest hold, such as 10m; 0: no cap.",
    ),
    "preemption.lostworkbudget": text.describe(
      "The capacity that optional evictions may waste, from 0.01% to 100%. Default: 1%.",
    ),
    "preemption.neverpreempt": text.describe("guaranteed or unlimited (default)."),
    "submit.namespaces": text.describe(
      "The namespaces that may use the queue, separated by commas; $own: its own; *: all.",
    ),
    "submit.localqueues": text.describe("On a leaf: its LocalQueues, such as ml/main, lab/main."),
    "fairshare.weight": text.describe("A positive number, relative to siblings. Default: 1."),
    "fairshare.reclaim": text.describe("On a parent: enabled or disabled (default)."),
    "fairshare.halflife": text.describe("On a parent: a duration such as 168h; 0: no history."),
    "quota.preemption.delay": text.describe("A duration such as 15m; absent: never."),
    "application.unschedasks.backoff": text.describe("A whole number; 0: never."),
    "application.unschedasks.backoff.delay": text.describe("A duration such as 30s."),
  })
  .partial()
  .catchall(text)
  .nullable();

function mapping<Kind extends keyof typeof keys>(id: Kind, fields: FieldsOf<Kind>) {
  return z.strictObject(fields).nullable().meta({ id });
}

const resources = mapping("resources", {
  guaranteed: amounts.optional(),
  max: amounts.optional(),
} satisfies FieldsOf<"resources">);

const template = mapping("template", {
  maxapplications: count.optional(),
  properties: properties.optional(),
  resources: resources.optional(),
} satisfies FieldsOf<"template">);

const limit = mapping("limit", {
  limit: text.optional().describe("A free description."),
  users: texts.optional(),
  groups: texts.optional(),
  maxresources: amounts.optional(),
  maxapplications: count.optional(),
} satisfies FieldsOf<"limit">);

const limits = z.array(limit).nullable();

const filter = mapping("filter", {
  // Empty, `allow` or `deny`, in any letter case. A pattern in JSON Schema has no `i` flag.
  type: z
    .string()
    .regex(/^(?:|[aA][lL][lL][oO][wW]|[dD][eE][nN][yY])$/)
    .nullish(),
  users: texts.optional(),
  groups: texts.optional(),
} satisfies FieldsOf<"filter">);

const ruleName =
  /^(?:[pP][rR][oO][vV][iI][dD][eE][dD]|[uU][sS][eE][rR]|[fF][iI][xX][eE][dD]|[tT][aA][gG])$/;

/** The schema is lazy, because a rule's `parent` is a rule too. */
const rule: z.ZodType = z.lazy(() => ruleFields).meta({ id: "rule" });
const ruleFields = z.strictObject({
  name: z.string().regex(ruleName).describe("provided, user, fixed or tag."),
  create: flag.optional().describe("Whether to create a missing queue."),
  filter: filter.optional(),
  parent: rule.nullish(),
  value: text.optional().describe("The queue of a fixed rule, the name of a tag."),
} satisfies FieldsOf<"rule">);

const queue: z.ZodType = z.lazy(() => queueFields).meta({ id: "queue" });
const queueFields = z.strictObject({
  name: queueName,
  parent: flag.optional().describe("Whether it is a parent even without configured children."),
  queues: z.array(queue).nullish(),
  resources: resources.optional(),
  maxapplications: count.optional(),
  properties: properties.optional(),
  adminacl: text.optional().describe("user,user group,group - or *."),
  submitacl: text.optional().describe("user,user group,group - or *."),
  childtemplate: template.optional(),
  limits: limits.optional(),
} satisfies FieldsOf<"queue">);

const flavor = z.strictObject({
  name: text.describe("Letters, digits and . _ -; quotas name it as in gpu@fast."),
  nodelabels: z.record(z.string(), text).nullish().describe("A node must have all of them."),
} satisfies FieldsOf<"flavor">);

const partition = z
  .strictObject({
    name: text.optional(),
    queues: z.array(queue),
    placementrules: z.array(rule).nullish(),
    limits: limits.optional(),
    preemption: mapping("preemption", {
      enabled: flag.optional(),
      quotapreemptionenabled: flag.optional(),
    }).optional(),
    nodesortpolicy: mapping("nodeSort", {
      type: z.enum(["fair", "binpacking", ""]).nullish(),
      resourceweights: z.record(z.string(), z.number().min(0).nullable()).nullish(),
    }).optional(),
    topologylevels: texts.optional().describe("Node attribute keys, widest first."),
    flavorresources: texts.optional().describe("The resources that are also charged per flavor."),
    flavors: z.array(flavor).nullish().describe("Sets of nodes, in order of preference."),
    usergroupresolver: mapping("resolver", { type: text.optional() }).optional(),
  } satisfies FieldsOf<"partition">)
  .meta({ id: "partition" });

/** The whole file. An empty one is null. */
const file = z
  .strictObject({
    partitions: z.array(partition).nullish(),
    checksum: text.optional(),
  } satisfies FieldsOf<"file">)
  .nullable();

/**
 * The JSON Schema of queues.yaml. Only `decodeConfig` checks rules that span several keys, such as
 * a guarantee above a maximum.
 */
export function queuesSchema(): z.core.JSONSchema.BaseSchema {
  return {
    ...z.toJSONSchema(file, { target: "draft-7", io: "input" }),
    title: "queues.yaml of ganger",
  };
}
