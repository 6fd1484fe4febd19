/** Caches the results of a function of one argument. */
export function memoize<Argument, Answer>(
  answer: (argument: Argument) => Answer,
): (argument: Argument) => Answer {
  const known = new Map<Argument, Answer>();
  return (argument) => known.getOrInsertComputed(argument, () => answer(argument));
}
