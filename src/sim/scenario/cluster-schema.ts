import * as z from "zod";
import { findNestingError } from "../domains.js";
import {
  amounts,
  countTo,
  duration,
  labels,
  name,
  positive,
  someAmounts,
  word,
} from "./scalars.js";

const maxNodes = 100_000;

/** The keys that node entries and the autoscaler share. */
const kind = {
  name: name.describe("The node name. Copies are numbered: gpu-1, gpu-2."),
  attributes: labels.optional().describe("Node labels, for constraints and topology."),
};

/** An entry of identical nodes. */
export const node = z.strictObject({
  ...kind,
  count: countTo(maxNodes).optional().describe("The number of nodes. Default: 1."),
  domains: z
    .record(word, countTo(maxNodes))
    .refine((sizes) => Object.keys(sizes).length <= 8, "must have at most 8 levels")
    .superRefine((sizes, context) => {
      const error = findNestingError(sizes);
      if (error !== undefined) context.addIssue(error);
    })
    .optional()
    .describe("Nodes per domain, by topology level: { block: 16, rack: 4 }."),
  capacity: amounts.describe("The resources of each node."),
});

/** Nodes that are added on demand. */
export const autoscaler = z.strictObject({
  ...kind,
  capacity: someAmounts.describe("The resources of each node."),
  most: countTo(maxNodes).describe("The maximum number of nodes."),
  startUp: duration.describe("From the decision to add a node until it can be used."),
  idle: positive.describe("The idle time after which a node is removed."),
});

/** A single or repeated failure of a node, or of all nodes of an entry. */
export const fault = z
  .strictObject({
    node: name.describe("One node, or the name of an entry: all nodes of it at once."),
    at: duration.describe("The time of the first failure."),
    for: positive.optional().describe("The downtime. Default: permanent."),
    notice: duration.optional().describe("It is announced this long before. Default: not at all."),
    every: positive.optional().describe("The interval between failures."),
    times: countTo(maxNodes).optional().describe("The number of failures. Default: 1."),
  })
  .refine(
    ({ every, times = 1 }) => (every !== undefined) === times > 1,
    "must have every and times of 2 or more, or neither",
  )
  .refine(
    (entry) => entry.every === undefined || (entry.for ?? Infinity) < entry.every,
    "must be back before it is lost again: for has to be shorter than every",
  );
