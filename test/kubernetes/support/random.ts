import { createHash } from "node:crypto";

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
