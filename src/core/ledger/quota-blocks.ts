import type { ApplicationEvent } from "../contract/event.js";
import { findUngatedGang } from "../index/asks/eligibility.js";
import type { MemberEntry, QuotaScope } from "../index/entries.js";
import { headroomAt } from "../index/queues/headroom.js";
import { type Amounts, addTo } from "../model/resources/amounts.js";
import { renderResources } from "../model/resources/resources.js";
import { emitRequestEvent } from "./member-events.js";
import { findFull, lacksSlot } from "./shortages.js";
import type { View } from "./view.js";

/** One way in which a quota or limit blocks an ask. */
export interface QuotaBlock {
  readonly of: "application" | "ask";
  readonly name: string;
  readonly isBlocked: (ask: MemberEntry) => boolean;
  /** Emits the blocked or unblocked event. */
  readonly emit: (view: View, ask: MemberEntry, isBlocked: boolean) => void;
}

/** A blocked ask and the kind of block. */
export interface BlockedAsk {
  readonly block: QuotaBlock;
  readonly ask: MemberEntry;
}

type ScopeFilter = (scope: QuotaScope) => boolean;

const isQueue: ScopeFilter = ({ kind }) => kind === "queue";
const isUserOrGroup: ScopeFilter = ({ kind }) => kind !== "queue";

/** All kinds of block, in the order in which they are reported. */
export const quotaBlocks: readonly QuotaBlock[] = [
  blockBySlots("queue places", isQueue, ["APP_CANNOTRUN_QUEUE", "APP_RUNNABLE_QUEUE"]),
  blockBySlots("quota places", isUserOrGroup, ["APP_CANNOTRUN_QUOTA", "APP_RUNNABLE_QUOTA"]),
  blockByHeadroom("quota", isUserOrGroup, {
    blocked: () => "exceeds the available user quota",
    unblocked: () => "fits in the available user quota",
  }),
  blockByHeadroom("queue", isQueue, {
    blocked: (path) => `does not fit in queue '${path}'`,
    unblocked: (path) => `has become schedulable in queue '${path}'`,
  }),
];

function blockBySlots(
  name: string,
  concerns: ScopeFilter,
  [blocked, unblocked]: readonly [ApplicationEvent["detail"], ApplicationEvent["detail"]],
): QuotaBlock {
  return {
    of: "application",
    name,
    isBlocked: ({ app }) => app.scopes.some((scope) => lacksSlot(app, scope) && concerns(scope)),
    emit: (_, { app }, isBlocked) => {
      const detail = isBlocked ? blocked : unblocked;
      const objectID = app.submission.id;
      app.partition.note?.({ kind: "application", change: "none", detail, objectID });
    },
  };
}

/** The block of an ask, or its gang, that exceeds the headroom of one of the selected scopes. */
function blockByHeadroom(
  name: string,
  concerns: ScopeFilter,
  words: Readonly<Record<"blocked" | "unblocked", (path: string) => string>>,
): QuotaBlock {
  // As in `findShortageFor`, an ask with a required node ignores root's headroom.
  const scopesOf = ({ app, shape }: MemberEntry): QuotaScope[] =>
    app.scopes.filter(
      (scope) =>
        scope.max !== null && concerns(scope) && !(scope.isCluster && shape.requiredNode !== null),
    );
  return {
    of: "ask",
    name,
    isBlocked: (ask) => {
      const scopes = scopesOf(ask);
      return (
        scopes.length > 0 && findFull(scopes, findUngatedGang(ask)?.total ?? ask.size) !== undefined
      );
    },
    emit: (view, ask, isBlocked) => {
      const { app, shape } = ask;
      const text = `Request '${shape.key}' ${words[isBlocked ? "blocked" : "unblocked"](app.queue.path)}`;
      if (!isBlocked) return emitRequestEvent(ask, text);
      const size = findUngatedGang(ask)?.total ?? ask.size;
      const available: Record<string, number> = Object.create(null);
      for (const type of size.types) {
        const left = Math.min(...scopesOf(ask).map((scope) => headroomAt(scope, type)));
        if (Number.isFinite(left)) available[view.names.nameOf(type)] = left;
      }
      const total: Amounts = [];
      addTo(total, size);
      const requested = renderResources(view.names.resourcesOf(total));
      const numbers = `requested ${requested}, available ${renderResources(available)}`;
      emitRequestEvent(ask, `${text} (${numbers})`);
    },
  };
}
