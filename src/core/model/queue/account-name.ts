/** A quota scope: a queue, or the limit of one user or group in a queue. */
export interface AccountName {
  /** Whether it is the queue's own quota, or a limit on one user or group in that queue. */
  readonly kind: "queue" | "user" | "group";
  /** The full path of the queue. */
  readonly path: string;
  /** The user or group; null for the queue itself. */
  readonly name: string | null;
}
