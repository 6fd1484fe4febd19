import type { Effect, Release } from "../../contract/response.js";
import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { findPartition } from "../../model/partition/partition.js";
import { partitionNameOf } from "../messages/refusal.js";

/** How requests and effects name an application, or one of its members. */
export interface Subject {
  readonly partitionName?: string;
  readonly applicationID: string;
  readonly allocationKey?: string;
}

/** An effect, with each release of a batch as an item of its own. */
export type Outcome =
  Exclude<Effect, { releases: unknown }> | (Release & { readonly kind: "release" });

/** Flattens the batches of releases, because versions may group them differently. */
export function outcomesOf(effects: readonly Effect[]): Outcome[] {
  return effects.flatMap((effect): Outcome[] =>
    "releases" in effect
      ? effect.releases.map((release) => ({ ...release, kind: "release" }))
      : [effect],
  );
}

/** The recorded allocations, releases and state changes that this call has not emitted yet. */
export function missingOutcomes(view: View, recorded: readonly Outcome[]): Outcome[] {
  const emitted = Map.groupBy(outcomesOf(view.effects), identityOf);
  return recorded.filter((outcome) => {
    const identity = identityOf(outcome);
    return identity !== "" && emitted.get(identity)?.pop() === undefined;
  });
}

function identityOf(outcome: Outcome): string {
  if (outcome.kind === "newAllocation") return `${memberKey(outcome)} on ${outcome.nodeID}`;
  if (outcome.kind === "release") return `${memberKey(outcome)} ${outcome.terminationType}`;
  return outcome.kind === "updatedApplication" ? `${applicationKey(outcome)} ${outcome.state}` : "";
}

/** A map key for an application, unique across partitions. */
export function applicationKey(subject: Subject): string {
  return JSON.stringify([partitionNameOf(subject), subject.applicationID]);
}

/** A map key for an ask or allocation, unique across partitions. */
export function memberKey(subject: Subject): string {
  return `${applicationKey(subject)}${JSON.stringify(subject.allocationKey)}`;
}

/** The live application that a request or effect names. */
export function findNamedApplication(view: View, subject: Subject): ApplicationEntry | undefined {
  return findPartition(view, subject.partitionName)?.applications.get(subject.applicationID);
}

/** The ask or allocation that a request or effect names. */
export function findNamedMember(view: View, subject: Subject): MemberEntry | undefined {
  return findNamedApplication(view, subject)?.members.get(subject.allocationKey ?? "");
}
