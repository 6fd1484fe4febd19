// A queue that a placement rule creates is called *dynamic*.
//
// These types only guide the compiler and editors. `decodeConfig` validates the values.

/** A queues.yaml as an object, with the same keys and units: `vcore: 4` is four cores. */
export interface QueuesFile {
  /** The partitions, each with its queues. Most files have one, named `default`. */
  readonly partitions: readonly PartitionEntry[];
  /** Accepted for compatibility with YuniKorn's files, and ignored. */
  readonly checksum?: string;
}

/** A partition and its queues. */
interface PartitionEntry {
  /** The name by which nodes and applications select it. Default: `default`. */
  readonly name?: string;
  /** The queue `root`, or the queues directly below it. */
  readonly queues: readonly QueueEntry[];
  /**
   * The rules that choose an application's queue, tried in order. Default: the queue that the
   * application names, if it exists.
   */
  readonly placementrules?: readonly RuleEntry[];
  /** The limits of users and groups in the whole partition, which are those of `root`. */
  readonly limits?: readonly LimitEntry[];
  /** Whether running work may be evicted. */
  readonly preemption?: {
    /** Whether waiting work may preempt running work. Default: true. */
    readonly enabled?: boolean;
    /** Whether work is preempted in a queue that exceeds a lowered maximum. Default: false. */
    readonly quotapreemptionenabled?: boolean;
  };
  /**
   * The order in which nodes are tried. Default: `fair`; the profile `batch` bin-packs, and tries
   * nodes without accelerators first.
   */
  readonly nodesortpolicy?: {
    /** `fair` tries the emptiest node first, and `binpacking` the fullest. Default: `fair`. */
    readonly type?: string;
    /** Each resource's weight in a node's utilization. Default: 1 for `vcore` and `memory`. */
    readonly resourceweights?: Quantities;
  };
  /** The node attributes that describe the topology, such as `rack`, widest first. */
  readonly topologylevels?: readonly string[];
  /** The resources that are also counted per flavor, so that a quota can name `gpu@fast`. */
  readonly flavorresources?: readonly string[];
  /** The flavors, best first. They need the profile `batch`. */
  readonly flavors?: readonly {
    /** The name that quotas use, as `fast` in `gpu@fast`. */
    readonly name: string;
    /** The labels that a node of this flavor must all have. */
    readonly nodelabels?: Readonly<Record<string, string | undefined>>;
  }[];
  /** How a YuniKorn shim finds a user's groups. The scheduler uses the submitted groups. */
  readonly usergroupresolver?: {
    /** The name of the resolver, such as `os` or `ldap`. */
    readonly type?: string;
  };
}

/** The settings that a queue has in common with a template for dynamic queues. */
interface TemplateEntry {
  /** The queue's quotas, by resource type. */
  readonly resources?: {
    /** What the queue can count on. Other queues may use it while it is idle. */
    readonly guaranteed?: Quantities;
    /** What the queue cannot exceed. An absent type is unlimited, and 0 forbids its type. */
    readonly max?: Quantities;
  };
  /**
   * How many applications may run in or below the queue. Absent or 0: no limit, which is an error
   * in a configured queue whose parent has one.
   */
  readonly maxapplications?: number;
  /** Further settings by name, such as `application.sort.policy` or `preemption.delay`. */
  readonly properties?: Readonly<Record<string, string | number | boolean | undefined>>;
}

/** A queue and its descendants. */
interface QueueEntry extends TemplateEntry {
  /** Up to 64 letters, digits and `_:#/@-`. Letter case does not matter. */
  readonly name: string;
  /** Makes it a parent even without `queues`, as for dynamic children. Default: false. */
  readonly parent?: boolean;
  /** Its children. A queue that has any takes no applications itself. */
  readonly queues?: readonly QueueEntry[];
  /**
   * The users and groups that may submit in or below it: `ann,bob staff,guests`, or `*` for all.
   * Default: only those that its ancestors allow.
   */
  readonly submitacl?: string;
  /** Its administrators, in the form of `submitacl`. They may submit too. */
  readonly adminacl?: string;
  /** The settings of the dynamic leaves below it. Default: the nearest ancestor's template. */
  readonly childtemplate?: TemplateEntry;
  /** The limits of users and groups within this queue. */
  readonly limits?: readonly LimitEntry[];
}

/** A quota for some users or groups within a queue. */
interface LimitEntry {
  /** A free description. */
  readonly limit?: string;
  /** The users that each get this quota. `*` stands for each other user. */
  readonly users?: readonly string[];
  /** The groups that each get this quota. With `*`, all other groups share one. */
  readonly groups?: readonly string[];
  /** The most that one user or group may use. An absent type is unlimited. */
  readonly maxresources?: Quantities;
  /**
   * How many of one user's or group's applications may have allocations at once. Absent or 0: no
   * limit.
   */
  readonly maxapplications?: number;
}

/** A placement rule: one way to choose an application's queue. */
interface RuleEntry {
  /**
   * Where the queue's name comes from: `provided` (the requested queue), `user`, `tag` or `fixed`.
   */
  readonly name: string;
  /** Whether a missing queue is created. Default: false. */
  readonly create?: boolean;
  /** The name of the tag for a `tag` rule, or the queue for a `fixed` one. */
  readonly value?: string;
  /** The rule that gives the parent queue. Default: the queue is below `root`. */
  readonly parent?: RuleEntry;
  /** The users to which the rule applies. Default: all. */
  readonly filter?: {
    /** `allow` applies the rule only to those listed, and `deny` to the rest. Default: `allow`. */
    readonly type?: string;
    /** User names, or one regular expression. */
    readonly users?: readonly string[];
    /** Group names, or one regular expression. */
    readonly groups?: readonly string[];
  };
}

/**
 * Amounts by resource type, such as `{ memory: "8Gi" }`. `undefined` is allowed because the
 * compiler infers it for a resource that only a sibling queue lists.
 */
type Quantities = Readonly<Record<string, number | string | undefined>>;
