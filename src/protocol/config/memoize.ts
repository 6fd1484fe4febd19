/** Caches the results of a function of one argument. */
export function memoize<Argument, Answer>(
  answer: (argument: Argument) => Answer,
): (argument: Argument) => Answer {
  const known = new Map<Argument, { readonly answer: Answer }>();
  return (argument) => {
    const before = known.get(argument);
    if (before !== undefined) return before.answer;
    const found = { answer: answer(argument) };
    known.set(argument, found);
    return found.answer;
  };
}
