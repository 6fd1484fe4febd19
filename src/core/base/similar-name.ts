/**
 * The known name that `name` probably misspells. Case and separators are ignored, and a name may be
 * one edit away, or two if it is long: `topolgy` gives `topology`, `submitacl` gives `submitAcl`.
 */
export function findSimilar(name: string, known: readonly string[]): string | undefined {
  if (name.length > 100) return undefined;
  const given = normalize(name);
  for (let edits = 0; edits <= Math.min(2, given.length / 4); edits++) {
    const similar = known.find((each) => isWithin(edits, given, normalize(each)));
    if (similar !== undefined) return similar;
  }
  return undefined;
}

/** The end of a message about an unknown name: the likely intent, or else all known names. */
export function renderSuggestion(name: string, known: readonly string[]): string {
  const similar = findSimilar(name, known);
  return similar === undefined ? `known: ${known.join(", ")}` : `did you mean ${similar}?`;
}

function normalize(name: string): string {
  return name.toLowerCase().replaceAll(/[-_. ]/g, "");
}

/**
 * Whether at most `edits` edits turn `a` into `b`. An edit inserts, deletes or replaces a
 * character, or swaps two neighbours.
 */
function isWithin(edits: number, a: string, b: string): boolean {
  if (a === b) return true;
  if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;
  let at = 0;
  while (a[at] === b[at]) at += 1;
  const skip = (inA: number, inB: number): boolean =>
    isWithin(edits - 1, a.slice(at + inA), b.slice(at + inB));
  const isSwap = a[at] === b[at + 1] && a[at + 1] === b[at];
  return skip(1, 0) || skip(0, 1) || skip(1, 1) || (isSwap && skip(2, 2));
}
