import * as z from "zod";
import type { FlavorSettings } from "../../core/model/partition/flavor.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { KubernetesObject } from "../../kubernetes/exports/read-objects.js";
import { readEach } from "../../kubernetes/objects/parsing/read-amounts.js";
import { InputError } from "../logs/input-error.js";
import { once } from "../logs/job-log.js";
import { listNames, show } from "../scenario/messages.js";

/** The bounds of a queue or a user. Amounts are in base units, and 0 forbids a resource. */
export interface Bounds {
  readonly max?: Resources | undefined;
  readonly maxApplications?: number | undefined;
}

/** A queue of another scheduler, in ganger's terms. */
export interface SourceQueue extends Bounds {
  /** Names are unique within a kind. */
  readonly kind: "queue" | "cohort" | "account" | "namespace";
  readonly name: string;
  /** The name of a cohort, or else of a queue of the same kind. Absent: root. */
  readonly parent?: string | undefined;
  readonly guaranteed?: Resources | undefined;
  readonly weight?: number | undefined;
  readonly properties?: Readonly<Record<string, string | false | undefined>>;
  /** By user name or `*`. */
  readonly users?: ReadonlyMap<string, Bounds>;
}

/** What the readers of all formats collect. */
export class QueueSource {
  /** By `kind/name`. */
  readonly queues: Map<string, SourceQueue> = new Map();
  /** The ClusterQueue of each Kueue LocalQueue, by `namespace/name`. */
  readonly localQueues: Map<string, string> = new Map();
  /** The flavors that the quotas name. */
  flavors: FlavorSettings = {};
  private readonly omitted = new Map<string, Set<string>>();

  add(queue: SourceQueue): void {
    const key = `${queue.kind}/${queue.name}`;
    if (this.queues.has(key))
      throw new InputError(`${queue.kind} ${show(queue.name)} is defined twice`);
    this.queues.set(key, queue);
  }

  /** Records a setting that the queue configuration does not express. */
  omit(setting: string, queue: string): void {
    once(this.omitted, setting, () => new Set<string>()).add(queue);
  }

  /** Records the fields that are not read, unless they are empty or have a default value. */
  omitRest(fields: object, read: object, queue: string): void {
    for (const [key, value] of Object.entries(fields)) {
      const isSet = !/^(?:\{\}|\[\]|""|"None"|"BestEffortFIFO"|"traverse")$/.test(
        JSON.stringify(value),
      );
      if (isSet && !Object.hasOwn(read, key)) this.omit(key, queue);
    }
  }

  /** One line for each omitted setting. */
  warnings(): string[] {
    return [...this.omitted].map(([what, names]) => `not imported: ${what} (${listNames(names)})`);
  }
}

/** A Kubernetes quantity. */
export const quantity = z.union([z.string(), z.number()]);
/** Quantities by resource name. */
export const quantities = z.record(z.string(), quantity);

/** The name and the validated `spec` of an object. Throws `InputError`. */
export function readSpec<Spec>(
  { kind, metadata, spec = {} }: KubernetesObject,
  schema: z.ZodType<Spec>,
): [name: string, spec: Spec] {
  if (!metadata?.name) throw new InputError(`a ${kind} has no metadata.name`);
  const parsed = schema.safeParse(spec);
  if (parsed.success) return [metadata.name, parsed.data];
  const { path = [], message = "" } = parsed.error.issues[0] ?? {};
  throw new InputError(`${kind} ${metadata.name}: ${["spec", ...path].join(".")}: ${message}`);
}

/** Converts Kubernetes quantities to base units. Throws `InputError`. */
export function readQuota(given: z.infer<typeof quantities> | undefined, name: string): Resources {
  const refuse = (message: string): never => {
    throw new InputError(message);
  };
  return Object.fromEntries(readEach(given ?? {}, `queue ${show(name)}`, refuse));
}

/** Combines the amounts of each type over the maps that have it. */
export function merge(
  maps: readonly (Resources | undefined)[],
  combine: (a: number, b: number) => number = (a, b) => a + b,
): Resources {
  const merged = new Map<string, number>();
  for (const [type, amount] of maps.flatMap((map) => Object.entries(map ?? {})))
    merged.set(type, merged.has(type) ? combine(merged.get(type) ?? 0, amount) : amount);
  return Object.fromEntries(merged);
}

/** Maps each amount, and drops those that become undefined. */
export function mapAmounts(
  amounts: Resources | undefined,
  change: (amount: number, type: string) => number | undefined,
): Resources {
  return Object.fromEntries(
    Object.entries(amounts ?? {}).flatMap(([type, amount]) => {
      const changed = change(amount, type);
      return changed === undefined ? [] : [[type, changed]];
    }),
  );
}
