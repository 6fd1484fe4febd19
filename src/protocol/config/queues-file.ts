/** A queues.yaml as an object, with the same keys and units: `vcore: 4` is four cores. */
export interface QueuesFile {
  /** The partitions, each with its queues. Most files have one, named `default`. */
  readonly partitions: readonly PartitionEntry[];
  /** Accepted for compatibility with YuniKorn's files, and ignored. */
  readonly checksum?: string;
}

interface PartitionEntry {
  readonly name?: string;
  readonly queues: readonly QueueEntry[];
  readonly placementrules?: readonly RuleEntry[];
  readonly limits?: readonly LimitEntry[];
  readonly preemption?: { readonly enabled?: boolean; readonly quotapreemptionenabled?: boolean };
  readonly nodesortpolicy?: { readonly type?: string; readonly resourceweights?: Quantities };
  readonly topologylevels?: readonly string[];
  readonly flavorresources?: readonly string[];
  readonly flavors?: readonly {
    readonly name: string;
    readonly nodelabels?: Readonly<Record<string, string | undefined>>;
  }[];
  readonly usergroupresolver?: { readonly type?: string };
}

interface TemplateEntry {
  readonly resources?: { readonly guaranteed?: Quantities; readonly max?: Quantities };
  readonly maxapplications?: number;
  readonly properties?: Readonly<Record<string, string | number | boolean | undefined>>;
}

interface QueueEntry extends TemplateEntry {
  readonly name: string;
  readonly parent?: boolean;
  readonly queues?: readonly QueueEntry[];
  readonly submitacl?: string;
  readonly adminacl?: string;
  readonly childtemplate?: TemplateEntry;
  readonly limits?: readonly LimitEntry[];
}

interface LimitEntry {
  readonly limit?: string;
  readonly users?: readonly string[];
  readonly groups?: readonly string[];
  readonly maxresources?: Quantities;
  readonly maxapplications?: number;
}

interface RuleEntry {
  readonly name: string;
  readonly create?: boolean;
  readonly value?: string;
  readonly parent?: RuleEntry;
  readonly filter?: {
    readonly type?: string;
    readonly users?: readonly string[];
    readonly groups?: readonly string[];
  };
}

/** The compiler infers `undefined` for a resource that only a sibling queue lists. */
type Quantities = Readonly<Record<string, number | string | undefined>>;
