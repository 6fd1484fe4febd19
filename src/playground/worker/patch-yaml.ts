// Writes a changed value back into its YAML text, where `Document.toString` would reformat every
// line. Items are patched from last to first, so that the offsets of the earlier ones stay valid.

import { isMap, isSeq, type ParsedNode, parse, parseDocument, stringify } from "yaml";

/**
 * Edits a text so that it has the value `wanted`, and leaves all else as it was typed. New values
 * are written on one line. Throws if the result is invalid, as after the removal of a used anchor.
 *
 * @returns undefined if the result has another value, because an alias has spread the edit
 */
export function patchYaml(source: string, wanted: unknown): string | undefined {
  const document = parseDocument(source, { merge: true });
  let text = source;
  const splice = (from: number, to: number, insert = ""): void => {
    text = text.slice(0, from) + insert + text.slice(to);
  };
  // The range of a block ends with a line break.
  const endOf = ({ range }: ParsedNode): number => source.slice(0, range[1]).trimEnd().length;
  const lineEndOf = (node: ParsedNode): number => `${source}\n`.indexOf("\n", endOf(node));
  const newLineIn = ({ range: [start] }: ParsedNode): string =>
    "\n".padEnd(start - source.lastIndexOf("\n", start));
  const insert = (parent: ParsedNode & { flow?: boolean }, after: ParsedNode, entry: string) => {
    if (parent.flow) return splice(endOf(after), endOf(after), `, ${entry}`);
    const line = newLineIn(parent) + (isSeq(parent) ? "- " : "") + entry;
    splice(lineEndOf(after), lineEndOf(after), line);
  };
  const remove = (list: ParsedNode & { flow?: boolean }, item: ParsedNode): void => {
    const [start, end] = item.range;
    if (!list.flow)
      return splice(source.lastIndexOf(`${newLineIn(list)}-`, start), lineEndOf(item));
    // The item takes the comma after it along, or else the one before it.
    const commaAfter = /^\s*,\s*/.exec(text.slice(end))?.[0].length;
    if (commaAfter) splice(start, end + commaAfter);
    else splice(source.slice(0, start).replace(/,\s*$/, "").length, end);
  };
  const patch = (node: ParsedNode, value: unknown): void => {
    const old = node.toJS(document);
    if (isSame(old, value)) return;
    if (isSeq<ParsedNode>(node) && Array.isArray(value) && old.length > 0) {
      // Items are added after the first one that differs, or removed from it on.
      const last = old.length - 1;
      const first = node.items.findIndex((_, i) => i === last || !isSame(old[i], value[i]));
      const extra = value.length - old.length;
      for (const [i, item] of [...node.items.entries()].reverse()) {
        for (let n = extra; i === first && n > 0; n--) insert(node, item, inline(value[i + n]));
        if (i >= first && i < first - extra) remove(node, item);
        else patch(item, value[i > first ? i + extra : i]);
      }
      return;
    }
    const fields = new Map(Object.entries(value ?? {}));
    const pairs = isMap(node) ? node.items.toReversed() : [];
    const last = pairs[0]?.value;
    if (!isMap(node) || !last || Object.keys(old).some((key) => !fields.has(key)))
      return splice(node.range[0], endOf(node), inline(value));
    // A key that the map lacks, or inherits through a merge key, is added at its end.
    for (const [key, field] of [...fields].reverse())
      if (!node.has(key) && !isSame(old[key], field))
        insert(node, last, `${key}: ${inline(field)}`);
    for (const { key, value: own } of pairs)
      if (own && fields.has(String(key))) patch(own, fields.get(String(key)));
  };
  if (document.contents) patch(document.contents, wanted);
  return isSame(parse(text, { merge: true }), wanted) ? text : undefined;
}

function inline(value: unknown): string {
  return stringify(value, { collectionStyle: "flow", lineWidth: 0 }).trimEnd();
}

function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
