import * as fc from "fast-check";
import type { Member, NodeAction, Request } from "../../core/contract/input.js";
import type { TerminationType } from "../../core/model/application/allocation.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { Resources } from "../../core/model/resources/resources.js";

/** Any number, biased towards valid ones. */
const number = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom(1, 1, 2, 3) },
  fc.constantFrom(0, -0, -1, 0.5, 1e300, Number.NaN, Number.POSITIVE_INFINITY, -(2 ** 31), 2 ** 31),
);
const most = Number.MAX_SAFE_INTEGER;
const amount = fc.oneof(
  { weight: 6, arbitrary: fc.constantFrom(1, 2, 3, most, most - 1, 2 ** 52) },
  number,
);
const amounts: fc.Arbitrary<Resources> = fc.dictionary(
  fc.constantFrom("m", "m", "m", "c", "", "__proto__"),
  amount,
  { maxKeys: 2 },
);

const applicationID = fc.constantFrom("a", "a", "b", "c", "");
const allocationKey = fc.constantFrom("k", "l", "m", "n", "constructor", "");
const nodeID = fc.constantFrom("n1", "n1", "n2", "");
const group = fc.constantFrom("", "tg", "__proto__");

const member: fc.Arbitrary<Member> = fc.record(
  {
    applicationID,
    allocationKey,
    priority: number,
    taskGroupName: group,
    placeholder: fc.boolean(),
  },
  { requiredKeys: ["applicationID", "allocationKey"] },
);

const existing = fc
  .tuple(member, nodeID, amounts, fc.constantFrom({}, {}, {}, { foreign: "" }))
  .map(([one, node, resourcePerAlloc, allocationTags]) => {
    return { ...one, nodeID: node, resourcePerAlloc, allocationTags };
  });

const terminationType = fc.constantFrom<TerminationType>(
  "STOPPED_BY_RM",
  "TIMEOUT",
  "PLACEHOLDER_REPLACED",
  "UNKNOWN_TERMINATION_TYPE",
);

const action = fc.constantFrom<NodeAction>(
  "CREATE",
  "CREATE",
  "CREATE_DRAIN",
  "UPDATE",
  "DRAIN_NODE",
  "DRAIN_TO_SCHEDULABLE",
  "DECOMISSION",
);

const quota = (value: number) => ({
  "namespace.resourcequota": `{"resources":{"m":{"value":${value}}}}`,
});
const tags = fc.constantFrom<Readonly<Record<string, string>>>(
  {},
  quota(3),
  quota(2 ** 60),
  { "application.create.force": "true" },
  { "yunikorn.apache.org/creationTime": "999999999999", creationTime: "-5" },
);

const others: readonly fc.Arbitrary<Request>[] = [
  fc.record({
    kind: fc.constant("addApplication" as const),
    applicationID,
    queueName: fc.constantFrom("root.a", "root.a", "root.b", "root.b.c", "", ".."),
    ugi: fc.constant({ user: "u" }),
    placeholderAsk: amounts,
    executionTimeoutMilliSeconds: number,
    startDeadlineMilliSeconds: number,
    gangSchedulingStyle: fc.constantFrom("Hard", "Soft"),
    tags,
  }),
  fc
    .tuple(member, amounts, number, number, tags)
    .map(([one, resourceAsk, maxAllocations, executionTimeoutMilliSeconds, askTags]) => ({
      tags: askTags,
      kind: "ask" as const,
      ...one,
      resourceAsk,
      maxAllocations: maxAllocations === 2 ? 1 : maxAllocations,
      executionTimeoutMilliSeconds,
    })),
  existing.map((one) => ({ kind: "allocation" as const, ...one })),
  fc.record({
    kind: fc.constantFrom("releaseAsk" as const, "releaseAllocation" as const),
    applicationID,
    allocationKey,
    terminationType,
  }),
  fc.record({ kind: fc.constant("removeApplication" as const), applicationID }),
  fc.record({
    kind: fc.constant("node" as const),
    nodeID,
    action,
    schedulableResource: amounts,
    existingAllocations: fc.array(existing, { maxLength: 2 }),
  }),
];

/**
 * Well-typed requests with arbitrary values: invalid numbers, duplicate ids and unknown references.
 * `advance` never throws for them.
 *
 * @param configs  the configurations that they may reload
 */
export function hostileRequests(
  ...configs: readonly [SchedulerConfig, ...(readonly SchedulerConfig[])]
): fc.Arbitrary<Request> {
  const config = fc.constantFrom(...configs);
  return fc.oneof(...others, fc.record({ kind: fc.constant("configure" as const), config }));
}
