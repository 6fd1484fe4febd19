import type { Taint, Toleration } from "./constraints.js";

/** The first taint that refuses a pod with these tolerations. */
export function findTaint(
  taints: readonly Taint[],
  tolerations: readonly Toleration[],
): Taint | undefined {
  return taints.find((taint) => isHard(taint) && !isTolerated(taint, tolerations));
}

/** The number of untolerated `PreferNoSchedule` taints. */
export function countSoftTaints(
  taints: readonly Taint[],
  tolerations: readonly Toleration[],
): number {
  return taints.filter((taint) => isSoft(taint) && !isTolerated(taint, tolerations)).length;
}

/** Whether a taint is only a preference. */
export function isSoft({ effect }: Taint): boolean {
  return effect === "PreferNoSchedule";
}

/** Formats a taint as kubectl does: `gpu=true:NoSchedule`. */
export function renderTaint({ key, value, effect }: Taint): string {
  return `${key}${value ? `=${value}` : ""}:${effect}`;
}

function isHard({ effect }: Taint): boolean {
  return effect === "NoSchedule" || effect === "NoExecute";
}

function isTolerated(taint: Taint, tolerations: readonly Toleration[]): boolean {
  return tolerations.some((each) => tolerates(each, taint));
}

/** Parses an integer as Kubernetes does, without a plus sign or leading zeros; else undefined. */
function integerOf(text: string | undefined): bigint | undefined {
  return text && /^(0|-?[1-9][0-9]{0,18})$/.test(text) ? BigInt(text) : undefined;
}

function tolerates(toleration: Toleration, taint: Taint): boolean {
  const { key, operator, value, effect } = toleration;
  if (effect && effect !== taint.effect) return false;
  if (operator === "Exists") return !key || key === taint.key;
  if (operator === "Gt" || operator === "Lt") {
    const [own, bound] = [integerOf(taint.value), integerOf(value)];
    if (key !== taint.key || own === undefined || bound === undefined) return false;
    return operator === "Gt" ? own > bound : own < bound;
  }
  if (operator && operator !== "Equal") return false;
  return key === taint.key && (value ?? "") === (taint.value ?? "");
}
