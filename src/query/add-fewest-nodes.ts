import type { Transaction } from "../core/ledger/transaction.js";

/**
 * Adds the fewest nodes with which a condition holds, and returns their number. Returns undefined,
 * with the transaction unchanged, if `max` nodes are too few.
 */
export function addFewestNodes(
  transaction: Transaction,
  max: number,
  addNode: () => void,
  isEnough: () => boolean,
): number | undefined {
  const checkpoints: number[] = [];
  const resize = (count: number): void => {
    if (count < checkpoints.length) transaction.rollback(checkpoints.splice(count)[0]);
    while (checkpoints.length < count) {
      checkpoints.push(transaction.checkpoint());
      addNode();
    }
  };
  // Grow the count about fourfold until it is enough, and then bisect.
  let tooFew = 0;
  let enough: number | undefined;
  while (enough === undefined ? tooFew < max : enough - tooFew > 1) {
    const count: number =
      enough === undefined ? Math.min(max, 4 * tooFew + 1) : (tooFew + enough) >>> 1;
    resize(count);
    if (isEnough()) enough = count;
    else tooFew = count;
  }
  resize(enough ?? 0);
  return enough;
}
