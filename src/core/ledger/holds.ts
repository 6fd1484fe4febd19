import type { ApplicationEvent } from "../contract/event.js";
import { findUngatedGang } from "../index/course.js";
import type { Account, MemberEntry } from "../index/entries.js";
import { roomAt } from "../index/scarcity.js";
import { type Amounts, addTo } from "../model/resources/amounts.js";
import { renderResources } from "../model/resources/resources.js";
import { lacksPlace } from "./accounts.js";
import { noteRequest } from "./notes.js";
import type { View } from "./view.js";

/** One way in which a quota or limit blocks an ask. */
export interface Hold {
  /** Whether it applies to a whole application or to one ask. */
  readonly of: "application" | "ask";
  readonly name: string;
  readonly isHeld: (ask: MemberEntry) => boolean;
  /** Emits the blocked or unblocked event. */
  readonly tell: (view: View, ask: MemberEntry, isHeld: boolean) => void;
}

/** A blocked ask and the kind of block. */
export interface Held {
  readonly hold: Hold;
  readonly ask: MemberEntry;
}

type Concerns = (account: Account) => boolean;

const isQueue: Concerns = ({ kind }) => kind === "queue";
const isPayer: Concerns = ({ kind }) => kind !== "queue";

/** All kinds, in reporting order. */
export const holds: readonly Hold[] = [
  holdByPlaces("queue places", isQueue, ["APP_CANNOTRUN_QUEUE", "APP_RUNNABLE_QUEUE"]),
  holdByPlaces("quota places", isPayer, ["APP_CANNOTRUN_QUOTA", "APP_RUNNABLE_QUOTA"]),
  holdByRoom("quota", isPayer, {
    held: () => "exceeds the available user quota",
    free: () => "fits in the available user quota",
  }),
  holdByRoom("queue", isQueue, {
    held: (path) => `does not fit in queue '${path}'`,
    free: (path) => `has become schedulable in queue '${path}'`,
  }),
];

/** No application slot is free. Source: C-23. */
function holdByPlaces(
  name: string,
  concerns: Concerns,
  [held, free]: readonly [ApplicationEvent["detail"], ApplicationEvent["detail"]],
): Hold {
  return {
    of: "application",
    name,
    isHeld: ({ app }) => app.accounts.some((one) => concerns(one) && lacksPlace(app, one)),
    tell: (_, { app }, isHeld) => {
      const detail = isHeld ? held : free;
      const objectID = app.submission.id;
      app.partition.note?.({ kind: "application", change: "none", detail, objectID });
    },
  };
}

/** The ask exceeds the headroom. Source: C-33, C-35. */
function holdByRoom(
  name: string,
  concerns: Concerns,
  words: Readonly<Record<"held" | "free", (path: string) => string>>,
): Hold {
  const room = ({ app, shape }: MemberEntry, type: number) =>
    app.accounts
      .filter((account) => concerns(account) && !(account.isCluster && shape.requiredNode !== null))
      .reduce((least, account) => Math.min(least, roomAt(account, type)), Number.POSITIVE_INFINITY);
  return {
    of: "ask",
    name,
    isHeld: (ask) => {
      const { types, amounts } = findUngatedGang(ask)?.total ?? ask.size;
      return types.some((type, i) => (amounts[i] ?? 0) > room(ask, type));
    },
    tell: (view, ask, isHeld) => {
      const { app, shape } = ask;
      const text = `Request '${shape.key}' ${words[isHeld ? "held" : "free"](app.queue.path)}`;
      if (!isHeld) return noteRequest(ask, text);
      const size = findUngatedGang(ask)?.total ?? ask.size;
      const available: Record<string, number> = Object.create(null);
      for (const type of size.types) {
        const left = room(ask, type);
        if (Number.isFinite(left)) available[view.names.nameOf(type)] = left;
      }
      const total: Amounts = [];
      addTo(total, size);
      const requested = renderResources(view.names.resourcesOf(total));
      const numbers = `requested ${requested}, available ${renderResources(available)}`;
      noteRequest(ask, `${text} (${numbers})`);
    },
  };
}
