import { createHash } from "node:crypto";

/** Like `Math.random`, but reproducible for a seed. */
export function randomOf(seed: number): () => number {
  const pick = picker(`${seed}`);
  const fractions = Array.from({ length: 100 }, (_, i) => i / 100);
  return () => pick(...fractions);
}

/** Returns a function that picks among its arguments, reproducibly for a seed. */
export function picker(seed: string): <Item>(...items: readonly Item[]) => Item {
  let count = 0;
  return (...items) => {
    const item =
      items[
        createHash("sha256").update(`${seed} ${count++}`).digest().readUInt32BE() % items.length
      ];
    if (item === undefined) throw new Error("there is nothing to pick from");
    return item;
  };
}
