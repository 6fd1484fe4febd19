import type { ApplicationEvent, EventNote } from "../contract/event.js";
import type { ClaimEntry, MemberEntry, NodeEntry } from "../index/entries.js";
import type { TerminationType } from "../model/application/allocation.js";

/** Emits the node event for an added or removed member. */
export function emitNodeEvent(
  { app, shape, size }: MemberEntry,
  node: NodeEntry,
  change: "add" | "remove",
  detail: "NODE_ALLOC" | "NODE_RESERVATION" = "NODE_ALLOC",
): void {
  app.partition.note?.({
    kind: "node",
    change,
    detail,
    objectID: node.id,
    referenceID: shape.key,
    resources: size.resources,
  });
}

/**
 * Emits the events of a new allocation. Call it after any change of state that the allocation
 * caused, so that events are in causal order.
 */
export function emitAllocationEvents(member: MemberEntry): void {
  if (member.app.partition.note === null) return;
  emitUsageEvents(member, "add");
  emitApplicationEvent(member, "add", "APP_ALLOC");
}

const endings: Readonly<Record<TerminationType, ApplicationEvent["detail"]>> = {
  STOPPED_BY_RM: "ALLOC_CANCEL",
  PREEMPTED_BY_SCHEDULER: "ALLOC_PREEMPT",
  TIMEOUT: "ALLOC_TIMEOUT",
  PLACEHOLDER_REPLACED: "ALLOC_REPLACED",
  UNKNOWN_TERMINATION_TYPE: "ALLOC_NODEREMOVED",
};

/**
 * Emits the events of a release. For a replaced placeholder it leaves out the node event, because
 * whether the node is freed is known only once the real member has one.
 */
export function emitReleaseEvents(member: MemberEntry, type: TerminationType): void {
  const { app, node, releasedFor } = member;
  if (app.partition.note === null || node === null) return;
  emitApplicationEvent(member, "remove", endings[type]);
  emitUsageEvents(member, "remove");
  const isReplaced = type === "PLACEHOLDER_REPLACED" && releasedFor?.kind === "replacement";
  if (!isReplaced) emitNodeEvent(member, node, "remove");
}

/**
 * Emits an event with a message about an ask. The event reports the resources of the third
 * argument, by default the ask itself.
 */
export function emitRequestEvent(
  { app, shape, size }: MemberEntry,
  message: string,
  { size: { resources } }: Pick<MemberEntry, "size"> = { size },
): void {
  app.partition.note?.({
    kind: "request",
    change: "none",
    detail: "DETAILS_NONE",
    objectID: shape.key,
    referenceID: app.submission.id,
    message,
    resources,
  });
}

/** Emits an application event about a member. */
export function emitApplicationEvent(
  { app, shape, size }: MemberEntry,
  change: "add" | "remove",
  detail: ApplicationEvent["detail"],
): void {
  app.partition.note?.({
    kind: "application",
    change,
    detail,
    objectID: app.submission.id,
    referenceID: shape.key,
    resources: size.resources,
  });
}

/**
 * Emits the node events for a changed reservation, or for a replacement on another node.
 *
 * @param ended  the ask's previous claim
 */
export function emitClaimEvents(ask: MemberEntry, ended: ClaimEntry | null): void {
  const { claim, node } = ask;
  const [before, now] = [takenBy(ended), takenBy(claim)];
  if (before !== null && before !== (now ?? node)) emitNodeEvent(ask, before, "remove");
  if (now !== null && now !== before) emitNodeEvent(ask, now, "add");
  const [left, kept] = [reservedBy(ended), reservedBy(claim)];
  if (left === kept) return;
  if (left !== null) emitNodeEvent(ask, left, "remove", "NODE_RESERVATION");
  if (kept !== null) emitNodeEvent(ask, kept, "add", "NODE_RESERVATION");
}

/** The node that a replacement already uses, if that is not its placeholder's node. */
function takenBy(claim: ClaimEntry | null): NodeEntry | null {
  return claim?.kind === "replacement" && claim.counted ? claim.node : null;
}

function reservedBy(claim: ClaimEntry | null): NodeEntry | null {
  return claim === null || claim.kind === "replacement" ? null : claim.node;
}

function emitUsageEvents({ app, size }: MemberEntry, change: "add" | "remove"): void {
  for (const { kind, name, path } of app.usages) {
    const resource = { change, objectID: name, referenceID: path, resources: size.resources };
    const event: EventNote =
      kind === "user"
        ? { kind, detail: "UG_USER_RESOURCE", ...resource }
        : { kind, detail: "UG_GROUP_RESOURCE", ...resource };
    app.partition.note?.(event);
  }
}
