import type { Millis } from "../../../base/time.js";
import type { Demand } from "../../../index/asks/demand.js";
import type { NodeEntry } from "../../../index/entries.js";
import type { ReleaseForecast } from "../../../index/preemption/release-forecast.js";
import { releaseForecastOf } from "../../../ledger/release-forecast.js";
import type { DeferredReleases, Transaction } from "../../../ledger/transaction.js";
import type { View } from "../../../ledger/view.js";
import { listOf } from "../../../model/resources/amounts.js";
import { nodeFilterOf } from "../../member/node-filter.js";
import { isUniform } from "../../planner/plan.js";
import { listSlowReleases, stopTimeOf } from "../units/stop-time.js";
import { maxDeferringAsks } from "../units/tuning.js";

/**
 * Makes a transaction show the awaited releases as complete, for the victim search of a demand.
 * Where that gives the same plan, a node is only updated once the search needs it, so that the cost
 * does not grow with the number of earlier preemptors.
 *
 * @param withinMs  releases that may take longer are left out
 */
export function assumeReleases(
  view: View,
  transaction: Transaction,
  demand: Demand,
  mayDefer: boolean,
  withinMs: Millis,
): void {
  const { partition } = transaction;
  if (partition.ends.releasing.size === 0) return;
  const defers =
    mayDefer &&
    view.shortcuts.deferredReleases &&
    listSlowReleases(partition, view.now).length === 0;
  if (!defers || demand.remainder !== undefined || !isPlacedByFirstFit(view, demand)) {
    for (const member of partition.ends.awaitedAt(view.now))
      if (stopTimeOf(member, view.now) <= withinMs) transaction.evict(member);
    return;
  }
  const forecast = releaseForecastOf(partition, view.now);
  for (const [totals, freed] of forecast.freed) transaction.charge(totals, listOf(freed), -1);
  transaction.set(transaction, "deferred", deferReleases(view, transaction, demand, forecast));
}

function isPlacedByFirstFit(view: View, demand: Demand): boolean {
  if (demand.asks.length > maxDeferringAsks || demand.app.gangState?.topologyKey) return false;
  return isUniform(view, demand);
}

function deferReleases(
  view: View,
  transaction: Transaction,
  { asks, first }: Demand,
  { nodes, byNode }: ReleaseForecast,
): DeferredReleases {
  const applied = new Set<NodeEntry>();
  const has = (node: NodeEntry): boolean => byNode.has(node) && !applied.has(node);
  const applyOn = (node: NodeEntry | null): void => {
    if (node === null || !has(node)) return;
    applied.add(node);
    transaction.onRollback(() => applied.delete(node));
    for (const member of byNode.get(node)?.releasing ?? []) transaction.deallocate(member, node);
  };
  const applyOnBestNodes = (): void => {
    const { refuse, score } = nodeFilterOf(view, first);
    const best: NodeEntry[] = [];
    let wanted = score === undefined ? asks.length : Number.POSITIVE_INFINITY;
    nodes.firstFit(first.size, ({ original }) => {
      if (!has(original)) return false;
      const isAccepted = refuse(original) === undefined;
      // The planner's slot counts include the nodes that the host refuses.
      if (isAccepted || best.length < asks.length) best.push(original);
      return isAccepted && --wanted === 0;
    });
    for (const node of best) applyOn(node);
  };
  return { has, listNodes: () => byNode.keys(), applyOn, applyOnBestNodes };
}
