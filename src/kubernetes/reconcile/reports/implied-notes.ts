import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Application } from "../../cache/entries.js";
import type { Implication } from "../../objects/declarations/gang.js";
import { findGang } from "../gangs/find-gang.js";

/** Why an application is scheduled as a gang although it declares none; undefined if it is not. */
export function findImplication(book: ClusterBook, app: Application): Implication | undefined {
  const gang = app.submission ? app.submission.plan?.gang : findGang(book, app);
  return typeof gang === "string" ? undefined : gang?.implied;
}

/**
 * Returns a function that gives the clauses to add to a pending reason of some kind. There are none
 * unless the application is an implied gang whose pending pods must start together.
 */
export function impliedNotesOf(book: ClusterBook, app: Application): (kind?: string) => string[] {
  const startsTogether = !app.hasStarted || app.submission?.plan?.declaration.growsTogether;
  const implied = app.isGang && startsTogether && findImplication(book, app);
  const isStuck = (kind?: string): boolean =>
    kind === "never" || Boolean(book.behindServices.get(app.id));
  return (kind) => (implied ? [implied.note, ...(isStuck(kind) ? [implied.remedy] : [])] : []);
}
