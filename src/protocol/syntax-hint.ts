/** Likely causes of a syntax error in the lines before it. */
const hints: readonly (readonly [RegExp, string])[] = [
  [/^```/m, "remove the Markdown fence"],
  [/\u00a0/, "replace the no-break spaces"],
  [/^ *\/\//m, "remove the // comment"],
  [/\{\{/, "render the template first"],
];

/** The remedy for a YAML error in a line, counted from 0, if its cause is evident. */
export function findSyntaxHint(text: string, line: number): string | undefined {
  const nearby = text.split("\n", line + 1).slice(-3);
  return hints.find(([pattern]) => pattern.test(nearby.join("\n")))?.[1];
}
