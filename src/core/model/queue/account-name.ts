/** A quota scope: a queue, or the limit of one user or group in a queue. */
export interface AccountName {
  readonly kind: "queue" | "user" | "group";
  /** The queue. */
  readonly path: string;
  /** The user or group; null for the queue itself. */
  readonly name: string | null;
}
