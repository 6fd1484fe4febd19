// An application announces the total size of its placeholders (`announcedSize`), and its gang is
// complete once it has asked for that much. These functions maintain `wholeGang`, the size that is
// still expected.

import type { ApplicationEntry } from "../index/entries.js";
import { type Amounts, type Size, type Sum, shift } from "../model/resources/amounts.js";
import { noResources } from "../model/resources/resources.js";
import { refreshGangReserved } from "./shortages.js";
import { markApplicationDirty, type View } from "./view.js";

/** Counts a new placeholder ask, which may replace a withdrawn one. */
export function countIn(view: View, app: ApplicationEntry): void {
  const { announcedSize, wholeGang } = app;
  const isLess = announcedSize.amounts.some((amount, i) => amount !== wholeGang.amounts[i]);
  if (isLess) shrinkGang(view, app, wholeGang);
}

/** Shrinks a gang by a withdrawn placeholder ask, so that the gang does not wait for it. */
export function countOut(view: View, app: ApplicationEntry, { types, amounts }: Size): void {
  if (app.life.timedOut || app.announcedSize.types.length === 0) return;
  const left = app.wholeGang.types.map((type, i) => {
    const less = amounts[types.indexOf(type)] ?? 0;
    return (app.wholeGang.amounts[i] ?? 0) - less;
  });
  shrinkGang(view, app, { types: app.wholeGang.types, amounts: left });
}

/** Stops waiting for missing asks: the gang is complete as it is. */
export function countOutMissing(view: View, app: ApplicationEntry): void {
  shrinkGang(view, app, { types: [], amounts: [] });
}

/** Forgets the `placeholderAsk` of an application, which has declared its gang instead. */
export function dropAnnouncedSize({ names }: View, app: ApplicationEntry): void {
  app.wholeGang = names.sizeOf(noResources);
  app.placeholdersPlaced.fill(0);
  refreshGangReserved(app);
  app.partition.requestedTypes.count(app.announcedSize.types, -1);
  app.announcedSize = app.wholeGang;
}

/**
 * Sets a gang's complete size, but not below what it has placed or asked for of its announced size.
 */
function shrinkGang(view: View, app: ApplicationEntry, { types, amounts }: Sum): void {
  const whole: Amounts = [];
  app.announcedSize.types.forEach((type, i) => {
    const there = (app.placeholdersPlaced[type] ?? 0) + (app.placeholdersAsked[type] ?? 0);
    const wanted = amounts[types.indexOf(type)] ?? 0;
    shift(whole, type, Math.max(wanted, Math.min(there, app.announcedSize.amounts[i] ?? 0)));
  });
  app.wholeGang = view.names.sizeOf(view.names.resourcesOf(whole));
  refreshGangReserved(app);
  markApplicationDirty(app);
}
