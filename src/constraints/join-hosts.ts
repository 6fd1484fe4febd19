import type { Conditions, HostCallbacks } from "../core/contract/host.js";
import { CacheableConditions } from "./cacheable-conditions.js";
import { firstAnswer } from "./first-answer.js";

/** Host callbacks that only filter and score nodes. */
export type ConditionsHost = Required<Pick<HostCallbacks, "conditionsOf">>;

/** Combines hosts: each must accept a node, and their scores add up. */
export function joinHosts(...hosts: readonly ConditionsHost[]): ConditionsHost {
  return {
    conditionsOf: (ask, sites, replaced) => {
      const conditions: Conditions[] = [];
      for (const host of hosts) {
        const own = host.conditionsOf(ask, sites, replaced);
        if (own != null) conditions.push(own);
      }
      return conditions.length < 2 ? (conditions[0] ?? null) : joined(conditions);
    },
  };
}

function joined(conditions: readonly Conditions[]): Conditions {
  const hints = conditions.flatMap(({ heeds }) => heeds ?? []);
  const scores = conditions.flatMap(({ score }) => score ?? []);
  const assigners = conditions.flatMap(({ assign }) => assign ?? []);
  const all: Conditions = {
    key: JSON.stringify(conditions.map(({ key }) => key)),
    heeds: hints.length === 0 ? undefined : (placed) => hints.some((heeds) => heeds(placed)),
    ignoresMembers: conditions.every(({ ignoresMembers }) => ignoresMembers),
    ignoresLabels: conditions.every((each) => each.ignoresMembers || each.ignoresLabels),
    assign:
      assigners.length === 0
        ? undefined
        : (site) => Object.assign({}, ...assigners.map((assign) => assign(site))),
    refuse: (site) => firstAnswer(conditions, ({ refuse }) => refuse(site)),
    score:
      scores.length === 0
        ? undefined
        : (site) => scores.reduce((sum, scoreOf) => sum + scoreOf(site), 0),
  };
  return new CacheableConditions(all, () => {
    const keys = conditions.map(({ cacheKey }) => cacheKey);
    return keys.includes(undefined) ? undefined : JSON.stringify(keys);
  });
}
