import * as fc from "fast-check";
import type {
  AddApplication,
  AllocationAsk,
  ExistingAllocation,
  NodeRequest,
  ReleaseAllocation,
  RemoveApplication,
  Request,
} from "../../src/core/contract/input.js";
import { resourcesOf } from "../../src/core/model/resources/resources.js";

const id = fc.string({ maxLength: 12, unit: "binary" });
const givenID = fc.string({ minLength: 1, maxLength: 12 });
const tags = fc.dictionary(id, id, { maxKeys: 4 });
const span = fc.maxSafeInteger();
const terminationType = fc.constantFrom("STOPPED_BY_RM" as const, "TIMEOUT" as const);

/** Fields that may be there or not. */
const member = {
  partitionName: id,
  priority: fc.integer(),
  taskGroupName: id,
  placeholder: fc.boolean(),
  originator: fc.boolean(),
  preemptionPolicy: fc.record({ allowPreemptSelf: fc.boolean(), allowPreemptOther: fc.boolean() }),
};

const existing: fc.Arbitrary<ExistingAllocation> = fc.record(
  {
    ...member,
    allocationKey: givenID,
    applicationID: id,
    nodeID: id,
    resourcePerAlloc: someResources(),
    allocationTags: tags,
  },
  { requiredKeys: ["allocationKey", "applicationID", "nodeID", "resourcePerAlloc"] },
);

const addApplication: fc.Arbitrary<AddApplication> = fc.record(
  {
    kind: fc.constant("addApplication"),
    applicationID: id,
    queueName: id,
    partitionName: id,
    ugi: fc.record({ user: id, groups: fc.array(id) }, { requiredKeys: ["user"] }),
    tags,
    executionTimeoutMilliSeconds: span,
    startDeadlineMilliSeconds: span,
    placeholderAsk: someResources(),
    gangSchedulingStyle: id,
  },
  { requiredKeys: ["kind", "applicationID", "ugi"] },
);

const removeApplication: fc.Arbitrary<RemoveApplication> = fc.record(
  { kind: fc.constant("removeApplication"), applicationID: id, partitionName: id },
  { requiredKeys: ["kind", "applicationID"] },
);

/** Any ask that the types allow. */
export const anyAsk: fc.Arbitrary<AllocationAsk> = fc.record(
  {
    ...member,
    kind: fc.constant("ask"),
    allocationKey: givenID,
    applicationID: id,
    resourceAsk: someResources(),
    maxAllocations: fc.maxSafeInteger(),
    executionTimeoutMilliSeconds: span,
    tags,
  },
  { requiredKeys: ["kind", "allocationKey", "applicationID", "resourceAsk"] },
);

const release: fc.Arbitrary<ReleaseAllocation> = fc.record(
  {
    kind: fc.constant("releaseAllocation"),
    applicationID: id,
    partitionName: id,
    allocationKey: id,
    terminationType,
    message: id,
  },
  { requiredKeys: ["kind", "applicationID", "terminationType"] },
);

const node: fc.Arbitrary<NodeRequest> = fc.record(
  {
    kind: fc.constant("node"),
    nodeID: givenID,
    action: fc.constantFrom("CREATE", "CREATE_DRAIN", "UPDATE", "DRAIN_NODE", "DECOMISSION"),
    partitionName: id,
    attributes: tags,
    schedulableResource: someResources(0),
    existingAllocations: fc.array(existing, { maxLength: 3 }),
  },
  { requiredKeys: ["kind", "nodeID", "action"] },
);

/** Any request that the types allow, but for configurations. */
export const anyRequest: fc.Arbitrary<Request> = fc.oneof(
  addApplication,
  removeApplication,
  anyAsk,
  existing.map((placed) => ({ ...placed, kind: "allocation" as const })),
  release,
  release.map((given) => ({ ...given, kind: "releaseAsk" as const })),
  node,
);

function someResources(min = Number.MIN_SAFE_INTEGER) {
  const amount = fc.maxSafeInteger().filter((quantity) => quantity !== 0 && quantity >= min);
  return fc.array(fc.tuple(givenID, amount), { maxLength: 4 }).map(resourcesOf);
}
