import type {
  AcceptedApplication,
  Effect,
  NewAllocation,
  Release,
  UpdatedApplication,
  UpdateResponse,
} from "../../src/core/contract/response.js";
import { type ApplicationState, isTerminal } from "../../src/core/model/profile/life-cycle.js";

/** A pod that a shim has started. */
interface Pod {
  readonly nodeID: string;
  readonly arrival: number;
  /** Why it is being deleted; null: it may run. */
  readonly deletedFor: Release["terminationType"] | null;
}

/** What a shim knows of an application. */
interface KnownApplication {
  readonly submission: number;
  /** The latest that was told; an end is final. */
  readonly state: ApplicationState;
  readonly pods: ReadonlyMap<string, Pod>;
}

type Message = AcceptedApplication | NewAllocation | Release | UpdatedApplication;

/** The shim that docs/guides/embedding.md describes. It relies on effects alone. */
export class ShimBook {
  readonly applications = new Map<string, KnownApplication>();

  /** Works through the effects, in the order in which they happened. */
  hearEffects({ effects }: UpdateResponse): void {
    for (const effect of effects) for (const message of messagesIn(effect)) this.hear(message);
  }

  /** Works through the lists, in the order in which they stand. */
  hearLists(response: UpdateResponse): void {
    for (const accepted of response.acceptedApplications) this.hear(accepted);
    for (const placed of response.newAllocations) this.hear(placed);
    for (const release of response.releasedAllocationAsks) this.hear(release);
    for (const release of response.releasedAllocations) this.hear(release);
    for (const update of response.updatedApplications) this.hear(update);
  }

  private hear(message: Message): void {
    const { applicationID: id, submission } = message;
    const known = this.applications.get(id);
    if ("kind" in message && message.kind === "acceptedApplication") {
      const isLater = known === undefined || submission > known.submission;
      if (isLater) this.applications.set(id, { submission, state: "New", pods: new Map() });
      return;
    }
    if (known?.submission !== submission) return;
    this.applications.set(id, after(known, message));
  }
}

function messagesIn(effect: Effect): readonly Message[] {
  if ("releases" in effect) return effect.releases;
  const isKept =
    effect.kind === "acceptedApplication" ||
    effect.kind === "newAllocation" ||
    effect.kind === "updatedApplication";
  return isKept ? [effect] : [];
}

function after(
  known: KnownApplication,
  message: NewAllocation | Release | UpdatedApplication,
): KnownApplication {
  if ("state" in message) {
    return isTerminal(known.state) ? known : { ...known, state: message.state };
  }
  const pods = new Map(known.pods);
  const { allocationKey: key, arrival } = message;
  const pod = pods.get(key);
  if ("nodeID" in message) pods.set(key, { nodeID: message.nodeID, arrival, deletedFor: null });
  else if (pod?.arrival !== arrival) return known;
  else if (message.terminationType === "STOPPED_BY_RM") pods.delete(key);
  else pods.set(key, { ...pod, deletedFor: message.terminationType });
  return { ...known, pods };
}
