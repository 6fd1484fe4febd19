import type { PageData } from "./page-data.js";

/**
 * Sorts the nodes of a page by topology domain and records where each domain starts.
 *
 * @param paths  for each node, its label at each level
 */
export function groupNodes(data: PageData, paths: readonly (readonly string[])[]): PageData {
  const { head, columns } = data;
  const names = domainNames(paths);
  if (names.every((name) => name === "")) return data;
  const { compare } = new Intl.Collator("en", { numeric: true });
  const sorted = [...names.entries()].sort(
    ([, a], [, b]) => Number(a === "") - Number(b === "") || compare(a, b),
  );
  const rows = new Map(sorted.map(([node], row) => [node, row]));
  const rowOf = (node: number): number => rows.get(node) ?? node;
  const domains = sorted.flatMap(([, name], firstNode) =>
    name === sorted[firstNode - 1]?.[1] ? [] : [{ name: name || "no domain", firstNode }],
  );
  return {
    head: { ...head, domains, nodes: sorted.map(([node]) => head.nodes[node] ?? "") },
    columns: {
      ...columns,
      nodeCapacity: Float64Array.from(sorted, ([node]) => columns.nodeCapacity[node] ?? 0),
      awayNode: columns.awayNode.map(rowOf),
      barNode: columns.barNode.map(rowOf),
    },
  };
}

/** Leaves out a last level that has one domain per node, such as the host name. */
function domainNames(paths: readonly (readonly string[])[]): string[] {
  const names = paths.map((path) => (path.some(Boolean) ? path.join("/") : ""));
  const isPerNode = new Set(names).size === names.length && (paths[0]?.length ?? 0) > 1;
  return isPerNode ? domainNames(paths.map((path) => path.slice(0, -1))) : names;
}
