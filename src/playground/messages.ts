import type { Millis } from "../core/base/time.js";
import type { PageData } from "../report/page/page-data.js";

/** What the playground simulates. */
export interface Input {
  /** The edited YAML: a scenario, or the queues of a log. */
  readonly text: string;
  readonly log?: Log;
}

/**
 * A workload outside the editor, with the options of `ganger simulate` and the files that they
 * name: a job log, or a scenario whose queues a file replaces.
 */
export interface Log {
  readonly name: string;
  /** Absent after a reload, until the user opens it again. */
  readonly file?: File | undefined;
  /** The text of a scenario, in place of `file`. */
  readonly scenario?: string;
  /** The columns that the proposed mapping leaves out, until the user edits it. */
  readonly unmapped?: string | undefined;
  readonly attachments: readonly File[];
  /** The name of the file whose text is in the editor. */
  readonly queueFile?: string | undefined;
  /** The text of that file, before any edit. */
  readonly queueText?: string;
  readonly options: Readonly<Record<string, string>>;
}

/** What an opened file holds. Scenarios and queues come as text, for the editor. */
export interface Content {
  readonly file: File;
  readonly isLog?: boolean;
  readonly hasNodes?: boolean;
  readonly scenario?: string;
  readonly queues?: string;
}

/** A finished simulation. */
export interface Run {
  readonly page: PageData;
  /** The time of each step, ascending. */
  readonly times: readonly Millis[];
}

/** The first items of a list that may be too long to show. */
export interface Excerpt<Item> {
  readonly items: readonly Item[];
  readonly total: number;
}

/** A node and the jobs on it. A share is a part of the node's capacity. */
export interface NodeView {
  readonly name: string;
  readonly isDown?: boolean;
  readonly notes: readonly string[];
  readonly jobs: readonly {
    readonly id: string;
    readonly share: number;
    readonly isPlaceholder: boolean;
  }[];
}

/** A remedy for a waiting job. Without `input` and `until`, the playground cannot apply it. */
export interface Offer {
  readonly label: string;
  /** The input with the remedy applied. */
  readonly input?: Input | undefined;
  /** For a remedy that only waits: the simulated time to which the cursor moves. */
  readonly until?: Millis | undefined;
}

/** A request from the simulated cluster (the shim), or an effect from the scheduler's core. */
export interface Message {
  readonly from: "shim" | "core";
  readonly summary: string;
  readonly json: string;
}

/** The cluster after one step. */
export interface Inspection {
  readonly nodes: Excerpt<NodeView>;
  /** One table row for each queue: its path, then what is used, pending, guaranteed and allowed. */
  readonly queues: Excerpt<readonly string[]>;
  readonly pending: Excerpt<string>;
  readonly messages: Excerpt<Message>;
  /** The selected job. */
  readonly job: string | undefined;
  /** Whether the selected job is between two attempts. */
  readonly isBackingOff: boolean;
  /** Whether the placeholders of the selected job's latest attempt have timed out. */
  readonly hasTimedOut: boolean;
  /** Why the selected job waits. Undefined if it is not pending. */
  readonly explanation: string | undefined;
  /** The job runs with its minimum, and the explanation is that of its surplus members. */
  readonly isSurplus: boolean;
  /** The job is no longer pending, and only waits for the release of its placeholders. */
  readonly isReplacing: boolean;
  /** The selected job's likely start, from what the scheduler knows at this step. */
  readonly forecast: string | undefined;
  readonly offers: readonly Offer[];
}

/** A message from the page to the worker. An inspection refers to the last run. */
export type Task =
  | { readonly kind: "identify"; readonly files: readonly File[] }
  | { readonly kind: "run"; readonly input: Input }
  | { readonly kind: "inspect"; readonly step: number; readonly job: string | undefined };

/** A message from the worker to the page. Any reply but `progress` ends the task. */
export type Reply =
  | { readonly kind: "contents"; readonly contents: readonly Content[] }
  | { readonly kind: "progress"; readonly settled: number; readonly jobs: number }
  | { readonly kind: "run"; readonly run: Run }
  | { readonly kind: "inspection"; readonly step: number; readonly inspection: Inspection }
  | { readonly kind: "error"; readonly message: string };
