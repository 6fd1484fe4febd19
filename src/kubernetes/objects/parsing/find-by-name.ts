const positions = new WeakMap<readonly object[], ReadonlyMap<unknown, number>>();

/** Looks up an item of an immutable list whose names are unique. Long lists are indexed once. */
export function findByName<Item extends { readonly name: string }>(
  items: readonly Item[],
  name: string | null | undefined,
): Item | undefined {
  if (items.length < 16) return items.find((item) => item.name === name);
  const index = positions.getOrInsertComputed(
    items,
    () => new Map<unknown, number>(items.map((item, i) => [item.name, i])),
  );
  return items[index.get(name) ?? items.length];
}
