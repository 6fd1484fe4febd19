import type { Completion } from "@codemirror/autocomplete";

/** The part of JSON Schema that completion reads. */
export interface Schema {
  readonly $ref?: string;
  readonly definitions?: Readonly<Record<string, Schema>>;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
  readonly type?: string;
  readonly description?: string;
}

/** The keys or values that a schema allows after the start of a YAML document. */
export function listCompletions(root: Schema, before: string): Completion[] {
  // A list stands for its items, so a path needs no indexes.
  const expand = (schema: Schema | boolean | undefined): Schema[] => {
    if (typeof schema !== "object") return [];
    const { $ref = "", items, anyOf = [], allOf = [] } = schema;
    const target = root.definitions?.[$ref.replace("#/definitions/", "")];
    return [schema, ...[target, items, ...anyOf, ...allOf].flatMap(expand)];
  };
  const line = before.slice(before.lastIndexOf("\n") + 1);
  if (line.includes("#")) return [];
  let schemas = expand(root);
  for (const key of openKeys(before))
    schemas = schemas.flatMap((each) =>
      expand(each.properties?.[key] ?? each.additionalProperties),
    );
  if (line.trimEnd().endsWith(":"))
    return schemas
      .flatMap((each) => each.enum ?? (each.type === "boolean" ? [true, false] : []))
      .flatMap((value) => (value === "" ? [] : { label: String(value) }));
  return schemas
    .flatMap(({ properties = {} }) => Object.entries(properties))
    .map(([label, { description }]) => ({
      label,
      apply: `${label}: `,
      ...(description && { info: description }),
    }));
}

/** The keys that enclose the end of a text. A parser would not nest a half-typed line. */
function openKeys(text: string): string[] {
  const keys: { readonly name: string; readonly indent: number }[] = [];
  /** The number of keys at each open bracket. */
  const brackets: number[] = [];
  // The added letter gives a blank last line its indentation.
  for (const line of `${text}x`.split("\n")) {
    const indent = line.search(/[^\s-]/);
    if (indent < 0 || line[indent] === "#") continue;
    while (brackets.length === 0 && (keys.at(-1)?.indent ?? -1) >= indent) keys.pop();
    for (const [token] of line.matchAll(/"[^"]*"|'[^']*'|#.*|[{}[\],]|[^\s{}[\],]+/g)) {
      if ("{[".includes(token)) brackets.push(keys.length);
      else if ("}]".includes(token)) keys.length = brackets.pop() ?? keys.length;
      else if (token === ",") keys.length = brackets.at(-1) ?? keys.length;
      else if (/^[^#].*:$/.test(token)) keys.push({ name: token.slice(0, -1), indent });
    }
  }
  return keys.map(({ name }) => name);
}
