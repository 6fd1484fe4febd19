// Comments cite the internal rules by id, which means nothing in a user's editor.
const id = String.raw`[A-Z]-\d{2,3}[a-z]?`;
const gap = String.raw`(?:\s|\*(?!/))+`;
const ids = `${id}(?:(?:,|${gap}to)${gap}${id})*`;
const citation = new RegExp(String.raw`${gap}(?:Source:${gap}${ids}\.|\(${ids}\))`, "g");
const label = new RegExp(String.raw`(?:Invariant )?\b${ids}: (\w)`, "g");

/** A declaration file without the rule ids in its doc comments. */
export function withoutRuleIds(declarations) {
  return declarations.replace(/(?<=\/\*\*)[\s\S]*?(?=\*\/)/g, (comment) =>
    comment.replace(citation, "").replace(label, (_, first) => first.toUpperCase()),
  );
}
