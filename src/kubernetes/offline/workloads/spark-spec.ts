// Reads a SparkApplication of the Kubeflow Spark operator for a dry run, and computes what Spark
// would request for it. The manifest has no pod requests. Spark derives them from its own settings,
// which are fields of the spec or Spark properties in `sparkConf`. If both give an amount, the
// field wins.
//
// The memory of a pod is its JVM heap plus an overhead. By default the overhead is 10 % of the
// heap, or 40 % for Python and R, but at least 384 MiB. For example, a Scala executor with a heap
// of `4g` requests 4,096 + 409 = 4,505 MiB.

import * as z from "zod";
import { readQuantity } from "../../objects/parsing/read-quantity.js";
import { amounts, flag, labels, text } from "../object-schema.js";
import { count, countText, mapping, parseField, partialPod, size } from "./spec-schema.js";

/**
 * Returns the schema of a JVM size such as `512m` or `4g`, which it converts to whole MiB.
 *
 * @param defaultUnit  the unit of a plain number, such as `m`, or `b` for bytes
 */
function memoryIn(defaultUnit: string) {
  return text
    .regex(/^[0-9]{1,15}[kmgtp]?b?$/i, "a JVM size such as 512m or 4g")
    .transform((given) => {
      const unit = /[a-z]/.exec(given.toLowerCase())?.[0] ?? defaultUnit;
      // Each unit is 1,024 times the one before it, and `m` has the index 2.
      return Math.floor(Number.parseInt(given, 10) * 1024 ** ("bkmgtp".indexOf(unit) - 2));
    });
}

const memory = memoryIn("m");
const factor = text.regex(/^[0-9]*\.?[0-9]+$/, "a number such as 0.2").transform(Number);
const cpu = text.refine((given) => readQuantity(given, 3) !== undefined, "an amount such as 500m");
const isTrue = text.transform((given) => given.toLowerCase() === "true");

const roleSpec = z
  .object({
    instances: count,
    cores: size,
    coreRequest: cpu,
    memory,
    memoryOverhead: memory,
    gpu: z.object({ name: text, quantity: count }),
    template: partialPod,
    labels,
    annotations: labels,
    nodeSelector: labels,
    affinity: mapping,
    tolerations: z.array(mapping),
    priorityClassName: text,
    hostNetwork: flag,
    sidecars: z.array(mapping),
    initContainers: z.array(mapping),
    volumeMounts: z.array(mapping),
  })
  .partial()
  .default({});

/** The spec of a SparkApplication of the Kubeflow Spark operator. */
export const sparkSpec = z.object({
  type: z.enum(["Java", "Scala", "Python", "R"]).optional(),
  mode: z.enum(["cluster", "client", "in-cluster-client"]).optional(),
  driver: roleSpec,
  executor: roleSpec,
  sparkConf: labels.default({}),
  memoryOverheadFactor: factor.optional(),
  nodeSelector: labels.optional(),
  volumes: z.array(z.looseObject({ name: text })).default([]),
  dynamicAllocation: z
    .object({ enabled: flag, initialExecutors: count, minExecutors: count })
    .partial()
    .default({}),
  batchScheduler: text.optional(),
  batchSchedulerOptions: z
    .object({ queue: text, priorityClassName: text, resources: amounts })
    .partial()
    .default({}),
});

/** A validated SparkApplication spec, with memory in MiB. */
export type SparkSpec = z.infer<typeof sparkSpec>;

/** The two kinds of Spark pod. */
export type SparkRole = "driver" | "executor";

/** Returns the requests of the Spark container in a driver or executor pod. */
export function requestsOf(
  spec: SparkSpec,
  role: SparkRole,
): { readonly milliCpu: number; readonly memoryMiB: number } {
  const { coreRequest, cores } = spec[role];
  const requested =
    coreRequest ??
    findProperty(spec, `kubernetes.${role}.request.cores`, cpu) ??
    cores ??
    findProperty(spec, `${role}.cores`, cpu);
  return { milliCpu: readQuantity(requested ?? 1, 3) ?? 0, memoryMiB: memoryOf(spec, role) };
}

/** Returns the memory request of a driver or an executor, in MiB. */
function memoryOf(spec: SparkSpec, role: SparkRole): number {
  const heap = spec[role].memory ?? findProperty(spec, `${role}.memory`, memory) ?? 1024;
  const overheadFactor =
    findProperty(spec, `${role}.memoryOverheadFactor`, factor) ??
    spec.memoryOverheadFactor ??
    findProperty(spec, "kubernetes.memoryOverheadFactor", factor) ??
    (spec.type === "Python" || spec.type === "R" ? 0.4 : 0.1);
  const overhead =
    spec[role].memoryOverhead ??
    findProperty(spec, `${role}.memoryOverhead`, memory) ??
    Math.max(
      Math.floor(heap * overheadFactor),
      findProperty(spec, `${role}.minMemoryOverhead`, memory) ?? 384,
    );
  if (role === "driver") return heap + overhead;
  const python = spec.type === "Python" && findProperty(spec, "executor.pyspark.memory", memory);
  const offHeap =
    findProperty(spec, "memory.offHeap.enabled", isTrue) &&
    findProperty(spec, "memory.offHeap.size", memoryIn("b"));
  return heap + overhead + (python || 0) + (offHeap || 0);
}

/** Returns the number of executors that the driver asks for when it starts. */
export function initialExecutorsOf(spec: SparkSpec): number {
  const { executor, dynamicAllocation: dynamic } = spec;
  const instances = executor.instances ?? findProperty(spec, "executor.instances", countText);
  if (!dynamic.enabled && !findProperty(spec, "dynamicAllocation.enabled", isTrue))
    return instances ?? 1;
  const bounds = (["initialExecutors", "minExecutors"] as const).map(
    (key) => dynamic[key] ?? findProperty(spec, `dynamicAllocation.${key}`, countText) ?? 0,
  );
  return Math.max(instances ?? 0, ...bounds);
}

/** The properties that start with `spark.PREFIX.`, by the rest of their names. */
export function propertiesUnder(
  { sparkConf }: SparkSpec,
  prefix: string,
): Readonly<Record<string, string>> {
  const start = `spark.${prefix}.`;
  const matching = Object.entries(sparkConf).filter(([key]) => key.startsWith(start));
  return Object.fromEntries(matching.map(([key, value]) => [key.slice(start.length), value]));
}

function findProperty<Value>(
  { sparkConf }: SparkSpec,
  name: string,
  schema: z.ZodType<Value>,
): Value | undefined {
  return parseField(
    schema.optional(),
    sparkConf[`spark.${name}`]?.trim(),
    `spec.sparkConf.spark.${name}`,
  );
}
