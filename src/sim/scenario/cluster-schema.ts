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

const mostNodes = 100_000;

/** What nodes that are alike have in common. */
const kind = {
  name: name.describe("Of one node; several are numbered: gpu-1, gpu-2."),
  attributes: labels.optional().describe("Labels, of which the constraints of members speak."),
};

/** Nodes that are alike. */
export const node = z.strictObject({
  ...kind,
  count: countTo(mostNodes).optional().describe("How many there are. Default: 1."),
  domains: z
    .record(word, countTo(mostNodes))
    .refine((sizes) => Object.keys(sizes).length <= 8, "must have at most 8 levels")
    .superRefine((sizes, context) => {
      const error = findNestingError(sizes);
      if (error !== undefined) context.addIssue(error);
    })
    .optional()
    .describe("Nodes per domain, by topology level: { block: 16, rack: 4 }."),
  capacity: amounts.describe("What each of them has, by type."),
});

/** Nodes that come when they are needed. */
export const autoscaler = z.strictObject({
  ...kind,
  capacity: someAmounts.describe("What each of them has, by type."),
  most: countTo(mostNodes).describe("How many there may be at once."),
  startUp: duration.describe("From the decision to add a node until it can be used."),
  idle: positive.describe("An empty node is taken away after so long."),
});

/** A node, or all of an entry, is lost: once, or again and again. */
export const fault = z
  .strictObject({
    node: name.describe("One node, or the name of an entry: all nodes of it at once."),
    at: duration.describe("When it is lost for the first time."),
    for: positive.optional().describe("After so long it is back, empty. Absent: never."),
    every: positive.optional().describe("How long after it is lost it is lost again."),
    times: countTo(mostNodes).optional().describe("How often it is lost. Default: 1."),
  })
  .refine(
    ({ every, times = 1 }) => (every !== undefined) === times > 1,
    "must have every and times of 2 or more, or neither",
  )
  .refine(
    (entry) => entry.every === undefined || (entry.for ?? Infinity) < entry.every,
    "must be back before it is lost again: for has to be shorter than every",
  );
