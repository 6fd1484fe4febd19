import { demandOf, needsNodesAtOnce } from "../../index/course.js";
import type { Heeds } from "../../index/door.js";
import type { Account, ApplicationEntry, Bundle } from "../../index/entries.js";
import type { Line } from "../../index/line.js";
import { findGangShortage, type Shortage } from "../../ledger/accounts.js";
import { findGuaranteeShortage } from "../../ledger/never-preempt.js";
import type { View } from "../../ledger/view.js";
import { anyOf, termsOf } from "../member/terms.js";
import { isInfeasible } from "../planner/feasibility.js";
import { findReservedHeadroom, reservationsInWay } from "../reservation/backfill.js";
import type { Decision } from "./decision.js";
import { isStop, type Stop } from "./stop.js";
import { tryAsk } from "./try-ask.js";
import { tryDemand } from "./try-demand.js";

/**
 * Gang admission for one leaf, with gangs checked in order. Head-of-line blocking: a gang blocked
 * by a queue or by nodes blocks all later ones, and one blocked by a limit those of its user or
 * group. An infeasible gang blocks none. Nor does one without an application slot, because a later
 * gang holding a slot would then never release it. Source: S-20, S-23, G-20, L-16, L-17.
 */
export class Gatekeeper {
  /** The blocked gang of each quota scope; null stands for the nodes. */
  private readonly held = new Map<Account | null, ApplicationEntry>();
  /** The gang that blocks all others, if any. */
  first: ApplicationEntry | undefined;
  /** The first gang without an application slot, by scope. Others without one wait with it. */
  private readonly outside = new Map<Account, ApplicationEntry>();
  /** The host's filter results, by gang class. */
  private readonly refused = new Map<string, Stop>();

  /** The gangs that could not start even in an idle cluster. Source: L-16. */
  readonly never = new Set<Line>();

  constructor(private readonly view: View) {}

  /** Whether some gang waits only because of head-of-line blocking. */
  get holdsBack(): boolean {
    return this.held.size > 0;
  }

  /** Admits a gang, or returns why it is blocked. */
  ask(bundle: Bundle): Decision | Stop {
    const { app } = bundle;
    const ahead = this.held.get(null) ?? this.findAhead(app);
    if (ahead !== undefined) return { at: "gang", ahead };
    const demand = demandOf(bundle);
    const isFit = needsNodesAtOnce(demand);
    if (isFit && app.nominatedCount > 0) return tryDemand(this.view, demand);
    const confined = findGuaranteeShortage(app, demand.asks);
    if (confined !== undefined) return confined;
    const shortage = findGangShortage(app);
    if (shortage !== undefined) return this.stop(bundle, shortage);
    const reserved = findReservedHeadroom(demand, reservationsInWay(this.view, demand));
    if (reserved?.account) return reserved;
    return isFit ? this.askForAll(bundle) : this.askForOne(bundle);
  }

  private stop(bundle: Bundle, shortage: Shortage): Stop {
    const { app } = bundle;
    const { account, what } = shortage;
    if (what === "place" || what === "start") {
      const ahead = this.outside.get(account);
      if (ahead !== undefined) return { at: "gang", ahead };
      this.outside.set(account, app);
    } else this.hold(account, bundle);
    return shortage;
  }

  private hold(at: Account | null, bundle: Bundle): void {
    const { app, line } = bundle;
    if (isInfeasible(this.view, demandOf(bundle))) {
      if (line !== null) this.never.add(line);
      return;
    }
    this.held.set(at, app);
    if (at === null || at.kind === "queue") this.first ??= app;
  }

  private findAhead({ accounts }: ApplicationEntry): ApplicationEntry | undefined {
    if (this.held.size === 0) return undefined;
    for (const account of accounts) {
      const ahead = this.held.get(account);
      if (ahead !== undefined) return ahead;
    }
    return undefined;
  }

  /**
   * Under `fit` a gang starts whole. A failed node filter may be permanent, so it blocks no other.
   */
  private askForAll(bundle: Bundle): Decision | Stop {
    const known = this.refused.size === 0 ? undefined : this.refused.get(this.kindOf(bundle));
    if (known !== undefined) return known;
    const outcome = tryDemand(this.view, demandOf(bundle));
    if (!isStop(outcome)) return outcome;
    if (outcome.at === "host") this.refused.set(this.kindOf(bundle), outcome);
    else if (outcome.at !== "reserved") this.hold(null, bundle);
    return outcome;
  }

  /** A key shared by gangs whose members all have equal node filters. */
  private kindOf({ app, line, asks }: Bundle): string {
    const keys = new Set([...asks].map((ask) => termsOf(this.view, ask).key));
    const [key] = keys;
    const isShared = keys.size === 1 && key !== undefined && line !== null;
    return isShared ? `${line.key} ${key}` : `gang of ${app.submission.id}`;
  }

  /** Under `quota`, the first placeholder that fits starts the gang; the cluster may grow. */
  private askForOne({ asks }: Bundle): Decision | Stop {
    const refused = new Set<string>();
    const stops: { readonly heeds: Heeds }[] = [];
    for (const ask of asks) {
      const terms = termsOf(this.view, ask);
      if (terms.key !== undefined && refused.has(terms.key)) continue;
      const outcome = tryAsk(this.view, ask, terms);
      // The host may accept the next one; nothing else tells them apart.
      if (!isStop(outcome) || outcome.at !== "host") return outcome;
      if (terms.key !== undefined) refused.add(terms.key);
      stops.push(outcome);
    }
    return { at: "host", heeds: anyOf(stops) };
  }
}
