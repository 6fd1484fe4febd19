import * as z from "zod";
import type { NodeAction, NodeRequest } from "../../core/contract/input.js";
import type { NodeWindow } from "../../core/model/node/window.js";
import { atMost } from "../at-most.js";
import { tags } from "./applications.js";
import { existingAllocation } from "./members.js";
import { capacity } from "./quantities.js";
import { type Fields, list, strict } from "./records.js";
import { anyID, givenID, int53 } from "./scalars.js";

const action = z.enum({
  CREATE: "CREATE",
  CREATE_DRAIN: "CREATE_DRAIN",
  UPDATE: "UPDATE",
  DRAIN_NODE: "DRAIN_NODE",
  DRAIN_TO_SCHEDULABLE: "DRAIN_TO_SCHEDULABLE",
  DECOMMISSION: "DECOMMISSION",
  DECOMISSION: "DECOMISSION",
} satisfies { [Action in NodeAction]: Action });

const window = strict({
  startAt: int53,
  endAt: int53.optional(),
  queues: list(anyID, atMost.requests).optional(),
  evict: z.boolean().optional(),
} satisfies Fields<NodeWindow>);

/** Decodes a node request. */
export const node = strict({
  kind: z.literal("node"),
  nodeID: givenID,
  action,
  partitionName: anyID.optional(),
  attributes: tags.optional(),
  schedulableResource: capacity.optional(),
  existingAllocations: list(existingAllocation, atMost.existingAllocations).optional(),
  windows: list(window, atMost.requests).optional(),
} satisfies Fields<NodeRequest>) satisfies z.ZodType<NodeRequest, unknown>;
