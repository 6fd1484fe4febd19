import type * as z from "zod";
import type { Member, Request } from "../../core/contract/input.js";
import { findPartition, type Partition } from "../../core/model/partition/partition.js";
import type { SchedulerState } from "../../core/model/state.js";
import { headerLine, nodeLine, partitionLine, queueLine } from "../snapshot.js";
import { shape, submission } from "./application-rows.js";
import * as schemas from "./partition-rows.js";

/**
 * Checks the rows that a request has added to a state against the snapshot schemas.
 *
 * @returns the first field that `restore` would refuse, with the reason
 */
export function findUnreadableRow(state: SchedulerState, request: Request): string | undefined {
  if (request.kind === "configure") return findUnreadableSetting(state);
  const partition = findPartition(state, request.partitionName);
  if (partition === undefined) return undefined;
  switch (request.kind) {
    case "addApplication": {
      const app = partition.applications.get(request.applicationID ?? "");
      return app && checkValue(submission, app.submission);
    }
    case "ask":
      return checkMember(partition, request);
    case "allocation":
      return checkMember(partition, request) ?? checkNode(partition, request.nodeID);
    case "node": {
      const existing = request.existingAllocations ?? [];
      const problems = existing.map((member) => checkMember(partition, member));
      return checkNode(partition, request.nodeID) ?? problems.find(Boolean);
    }
    default:
      return undefined;
  }
}

/** The first field of the profile, the partitions or the queues that `restore` would refuse. */
export function findUnreadableSetting(state: SchedulerState): string | undefined {
  let problem = checkLine(schemas.snapshot, headerLine(state));
  for (const partition of state.partitions) {
    problem ??= checkLine(schemas.partition, partitionLine(partition));
    for (const queue of partition.queues.rows()) {
      problem ??= checkLine(schemas.queue, queueLine(queue));
    }
  }
  return problem;
}

function checkMember(partition: Partition, member: Member): string | undefined {
  // Rejected requests and foreign allocations may lack their ids.
  const app = partition.applications.get(member.applicationID ?? "");
  const key = member.allocationKey ?? "";
  const row = app?.asks.get(key) ?? app?.allocations.get(key);
  return row && checkValue(shape, row.shape);
}

function checkNode(partition: Partition, nodeID: string): string | undefined {
  const node = partition.nodes.get(nodeID ?? "");
  return node && checkLine(schemas.node, nodeLine(node));
}

function checkLine(schema: z.ZodType, line: string): string | undefined {
  return check(schema, Object.values(JSON.parse(line))[0]);
}

/**
 * Checks a value as it is, which is faster. If that fails, it checks the value as it would be
 * stored: as JSON, without undefined fields.
 */
function checkValue(schema: z.ZodType, value: object): string | undefined {
  return check(schema, value) && check(schema, JSON.parse(JSON.stringify(value)));
}

function check(schema: z.ZodType, value: unknown): string | undefined {
  const [issue] = schema.safeParse(value).error?.issues ?? [];
  return issue && `${issue.path.join(".")}: ${issue.message}`;
}
