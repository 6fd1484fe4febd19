/** All leaves with one hash; usually a single leaf. */
export type Leaves<Row> = Leaf<Row> | CollisionTree<Row>;

/** An immutable row with its key and hash. */
export class Leaf<Row> {
  constructor(
    readonly hash: number,
    readonly key: string,
    readonly row: Row,
  ) {}
}

/**
 * An immutable tree of leaves whose hashes collide. It is height-balanced, so adversarial keys
 * cannot make it deep.
 */
export class CollisionTree<Row> {
  readonly hash: number;
  readonly height: number;

  /** @param from  the keys on the left are below it, those on the right are not */
  constructor(
    readonly left: Leaves<Row>,
    readonly from: string,
    readonly right: Leaves<Row>,
  ) {
    this.hash = left.hash;
    this.height = 1 + Math.max(heightOf(left), heightOf(right));
  }
}

/** Returns the leaf at which a search for `key` ends. The caller checks whether it has that key. */
export function leafFor<Row>(node: Leaves<Row>, key: string): Leaf<Row> {
  let at = node;
  while (at instanceof CollisionTree) at = key < at.from ? at.left : at.right;
  return at;
}

/**
 * Returns the leaves with `leaf` added, or in place of the one with its key. Hashes must be equal.
 */
export function putLeaf<Row>(node: Leaves<Row>, leaf: Leaf<Row>): Leaves<Row> {
  if (node instanceof CollisionTree) {
    const { left, from, right } = node;
    return leaf.key < from
      ? join(putLeaf(left, leaf), from, right)
      : join(left, from, putLeaf(right, leaf));
  }
  if (node.key === leaf.key) return leaf;
  return node.key < leaf.key
    ? new CollisionTree(node, leaf.key, leaf)
    : new CollisionTree(leaf, node.key, node);
}

/** Returns the leaves without that of `key`, which must exist; undefined if none is left. */
export function dropLeaf<Row>(node: Leaves<Row>, key: string): Leaves<Row> | undefined {
  if (node instanceof Leaf) return undefined;
  const { left, from, right } = node;
  if (key < from) {
    const rest = dropLeaf(left, key);
    return rest === undefined ? right : join(rest, from, right);
  }
  const rest = dropLeaf(right, key);
  return rest === undefined ? left : join(left, from, rest);
}

function heightOf<Row>(node: Leaves<Row>): number {
  return node instanceof CollisionTree ? node.height : 0;
}

/** Joins two subtrees, rebalancing if their heights differ by two. */
function join<Row>(left: Leaves<Row>, from: string, right: Leaves<Row>): CollisionTree<Row> {
  const lean = heightOf(left) - heightOf(right);
  if (lean > 1 && left instanceof CollisionTree) {
    const inner = left.right;
    if (heightOf(left.left) >= heightOf(inner) || inner instanceof Leaf) {
      return new CollisionTree(left.left, left.from, new CollisionTree(inner, from, right));
    }
    const { left: near, right: far } = inner;
    return new CollisionTree(
      new CollisionTree(left.left, left.from, near),
      inner.from,
      new CollisionTree(far, from, right),
    );
  }
  if (lean < -1 && right instanceof CollisionTree) {
    const inner = right.left;
    if (heightOf(right.right) >= heightOf(inner) || inner instanceof Leaf) {
      return new CollisionTree(new CollisionTree(left, from, inner), right.from, right.right);
    }
    const { left: near, right: far } = inner;
    return new CollisionTree(
      new CollisionTree(left, from, near),
      inner.from,
      new CollisionTree(far, right.from, right.right),
    );
  }
  return new CollisionTree(left, from, right);
}
