import * as fc from "fast-check";
import type { SchedulerConfig } from "../../core/model/config.js";
import { aConfig } from "../a-config.js";

/** The leaf queues of every tree from `queueTrees`. */
export const leafQueues = ["root.a", "root.b", "root.lab.a", "root.lab.b"] as const;

const settings = fc
  .tuple(
    fc.constantFrom("", " max slots=16", " max slots=12"),
    fc.constantFrom("", " guaranteed slots=1", " guaranteed slots=3"),
    fc.constantFrom("", " priorities=off"),
  )
  .map((words) => words.join(""));

/**
 * Configurations with small queue trees, open to all users. Every gang from `gangs` fits each
 * queue's quota.
 */
export const queueTrees: fc.Arbitrary<SchedulerConfig> = fc
  .record({
    lab: fc.constantFrom("", " max slots=16"),
    leaves: fc.array(settings, { minLength: leafQueues.length, maxLength: leafQueues.length }),
  })
  .map(({ lab, leaves }) =>
    aConfig(`root.lab${lab}`, ...leafQueues.map((path, i) => `${path}${leaves[i]}`)),
  );
