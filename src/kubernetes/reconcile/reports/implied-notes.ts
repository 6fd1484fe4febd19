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
 * Returns a function that gives the clauses to add to a pending reason of an application. There are
 * none unless it is an implied gang whose pending pods must start together.
 */
export function impliedNotesOf(book: ClusterBook, app: Application): (kind?: string) => string[] {
  const startsTogether = !app.hasStarted || app.submission?.plan?.declaration.growsTogether;
  const implied = app.isGang && startsTogether && findImplication(book, app);
  return (kind) => (implied ? [implied.note, ...(kind === "never" ? [implied.remedy] : [])] : []);
}
