import { compare } from "../../../core/base/order.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application, Pod } from "../../cache/entries.js";

/** The most consumers that the API allows in a claim's `reservedFor`. */
const maxConsumers = 256;

/** How one claim is divided among the pods that name it. */
interface Sharing {
  /**
   * The oldest placed pod. The pods of this scheduler come first, because only they have a queue.
   */
  readonly holder: Pod | undefined;
  readonly charged: ReadonlySet<Pod>;
  readonly admitted: ReadonlySet<Pod>;
}

/** Decides which pod a shared claim is charged to. Valid for one reconciliation. */
export class SharedClaims {
  private readonly known = new Map<string, Sharing>();

  constructor(private readonly book: ClusterBook) {}

  /**
   * Whether a claim's devices count among a pod's requests. Only the claim's `holder` is charged.
   * Until a pod is placed, each pod that could be the first is charged, but only one of each gang.
   */
  isCharged(key: string, pod: Pod): boolean {
    return this.find(key)?.charged.has(pod) ?? true;
  }

  /** Whether a claim can be reserved for a pod without exceeding the limit on its consumers. */
  hasPlace(key: string, pod: Pod): boolean {
    return this.find(key)?.admitted.has(pod) ?? true;
  }

  /** The application that a shared claim is charged to. */
  findHolderID(key: string): string | undefined {
    return this.find(key)?.holder?.application?.id;
  }

  private find(key: string): Sharing | undefined {
    const { users, claims } = this.book.devices;
    // A claim that is neither shared nor full needs no decision.
    if (users.get(key).size < 2 && !claims.get(key)?.reservedFor[maxConsumers - 1])
      return undefined;
    return this.known.getOrInsertComputed(key, () => this.survey(key));
  }

  private survey(key: string): Sharing {
    const { users, plans, claims } = this.book.devices;
    const pods = [...users.get(key)].sort(
      ({ facts: a }, { facts: b }) => a.createdAt - b.createdAt || compare(a.name, b.name),
    );
    const placed = pods.filter((pod) => pod.facts.nodeName !== null || plans.has(pod));
    const holder = placed.find(({ application }) => application !== null) ?? placed[0];
    const waiting = pods.filter(({ facts }) => !facts.isGated && !facts.isLeaving);
    const firsts = new Map<Application | Pod, Pod>();
    for (const pod of [...waiting].reverse())
      firsts.set(pod.application?.isGang ? pod.application : pod, pod);
    const uids = new Set(claims.get(key)?.reservedFor.map(({ uid }) => uid));
    for (const { facts } of [...placed, ...waiting])
      if (uids.size < maxConsumers) uids.add(facts.uid);
    return {
      holder,
      charged: new Set(holder ? [holder] : firsts.values()),
      admitted: new Set(pods.filter(({ facts }) => uids.has(facts.uid))),
    };
  }
}
