/** A duration or an epoch timestamp, in integer milliseconds. */
export type Millis = number;
