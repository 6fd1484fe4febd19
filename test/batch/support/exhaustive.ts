/**
 * Whether members fit on nodes, by trying every assignment. It shares no code with the planner.
 *
 * @param isAllowed  sees the node indexes chosen so far, the latest last
 */
export function fitsExhaustively(free, sizes, isAllowed, chosen = []) {
  const size = sizes[chosen.length];
  if (size === undefined) return true;
  return free.some((node, at) => {
    if (node.gpu < size.gpu || node.vcore < size.vcore || !isAllowed([...chosen, at])) return false;
    const left = { gpu: node.gpu - size.gpu, vcore: node.vcore - size.vcore };
    return fitsExhaustively(free.with(at, left), sizes, isAllowed, [...chosen, at]);
  });
}
