/** Omits empty lists, as protobuf JSON does. */
export function nonEmpty<Lists extends Readonly<Record<string, readonly unknown[]>>>(
  lists: Lists,
): Partial<Lists> {
  const rest: Partial<Lists> = {};
  for (const name in lists) {
    if (lists[name]?.length !== 0) rest[name] = lists[name];
  }
  return rest;
}

/** The items of one kind, in order. */
export function ofKind<Item extends { readonly kind: string }, Kind extends Item["kind"]>(
  items: readonly Item[],
  kind: Kind,
): readonly Extract<Item, { kind: Kind }>[] {
  return items.filter((item): item is Extract<Item, { kind: Kind }> => item.kind === kind);
}
