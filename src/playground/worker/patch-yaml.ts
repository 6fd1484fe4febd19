// Writes a changed value back into its YAML text, where `Document.toString` would reformat every
// line. `patch` walks the parsed text and the wanted value together, and edits the text only where
// they differ. For example, raising a maximum in `{ gpu: 8 } # ours` replaces only the 8.
//
// Each parsed node has its offsets in the original text (`range`). Items are patched from last to
// first, so that the offsets of the earlier ones stay valid. A list or map is either in flow style,
// as in `[a, b]`, or a block, with one entry per line.

import {
  isMap,
  isSeq,
  type ParsedNode,
  parse,
  parseDocument,
  stringify,
  type YAMLMap,
  type YAMLSeq,
} from "yaml";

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
  // The offset after a node's last character. The range of a block also includes a line break.
  const endOf = ({ range }: ParsedNode): number => source.slice(0, range[1]).trimEnd().length;
  // The end of a node's last line, which is after any comment on that line.
  const lineEndOf = (node: ParsedNode): number => `${source}\n`.indexOf("\n", endOf(node));
  // A line break, and the indentation of a block's entries.
  const newLineIn = ({ range: [start] }: ParsedNode): string =>
    "\n".padEnd(start - source.lastIndexOf("\n", start));
  // Adds an entry to a list or a map, behind the node `after`.
  const insert = (parent: ParsedNode & { flow?: boolean }, after: ParsedNode, entry: string) => {
    if (parent.flow) return splice(endOf(after), endOf(after), `, ${entry}`);
    const line = newLineIn(parent) + (isSeq(parent) ? "- " : "") + entry;
    splice(lineEndOf(after), lineEndOf(after), line);
  };
  // Deletes an item of a list. In a block, that deletes its lines, from its dash on.
  const remove = (list: ParsedNode & { flow?: boolean }, item: ParsedNode): void => {
    const [start, end] = item.range;
    if (!list.flow)
      return splice(source.lastIndexOf(`${newLineIn(list)}-`, start), lineEndOf(item));
    // The item takes the comma after it along, or else the one before it.
    const commaAfter = /^\s*,\s*/.exec(text.slice(end))?.[0].length;
    if (commaAfter) splice(start, end + commaAfter);
    else splice(source.slice(0, start).replace(/,\s*$/, "").length, end);
  };
  const replace = (node: ParsedNode, value: unknown): void =>
    splice(node.range[0], endOf(node), inline(value));
  const patchList = (list: YAMLSeq.Parsed, old: unknown[], value: unknown[]): void => {
    // `first` is the first item that differs, or else the last. If the list grows, the `extra`
    // items are added after that one. If it shrinks, `-extra` items are removed from that one on.
    // All other items are patched with their counterparts in `value`.
    const last = old.length - 1;
    const first = list.items.findIndex((_, i) => i === last || !isSame(old[i], value[i]));
    const extra = value.length - old.length;
    for (const [i, item] of [...list.items.entries()].reverse()) {
      for (let n = extra; i === first && n > 0; n--) insert(list, item, inline(value[i + n]));
      if (i >= first && i < first - extra) remove(list, item);
      else patch(item, value[i > first ? i + extra : i]);
    }
  };
  const patchMap = (map: YAMLMap.Parsed, old: Record<string, unknown>, value: unknown): void => {
    const fields = new Map(Object.entries(value ?? {}));
    const last = map.items.at(-1)?.value;
    if (!last || Object.keys(old).some((key) => !fields.has(key))) return replace(map, value);
    // A key that the map lacks, or inherits through a merge key, is added at its end.
    for (const [key, field] of [...fields].reverse())
      if (!map.has(key) && !isSame(old[key], field)) insert(map, last, `${key}: ${inline(field)}`);
    for (const { key, value: own } of map.items.toReversed())
      if (own && fields.has(String(key))) patch(own, fields.get(String(key)));
  };
  // Edits the text of a node so that it has `value`. A scalar, an alias, an empty list or map, and a
  // map that loses a key are replaced whole.
  const patch = (node: ParsedNode, value: unknown): void => {
    const old = node.toJS(document);
    if (isSame(old, value)) return;
    if (isSeq(node) && Array.isArray(value) && old.length > 0) patchList(node, old, value);
    else if (isMap(node)) patchMap(node, old, value);
    else replace(node, value);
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
