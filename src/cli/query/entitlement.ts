import {
  amountOf,
  noResources,
  type ResourceType,
  typesOf,
} from "../../core/model/resources/resources.js";
import type { Sparse } from "../../core/model/resources/sparse/sparse.js";
import type { LimitStanding } from "../../query/entitlement/list-limits.js";
import type { Loan } from "../../query/entitlement/list-loans.js";
import { type Entitlement, entitlement } from "../../query/entitlement.js";
import { quote, renderAmount, renderResources } from "../../query/render-amount.js";
import { boundOf } from "../../query/render-obstacle.js";
import { renderTable } from "../../report/table.js";
import { exitCodes, type Io, printError, printResult } from "../io.js";
import type { EntitlementArguments } from "./arguments.js";
import type { QueryContext } from "./context.js";
import { runQuery } from "./run-query.js";

/** Prints a queue's quota and usage, and what it lends or borrows. */
export function runEntitlement(query: EntitlementArguments, io: Io): number | Promise<number> {
  return runQuery(query, io, answer);
}

function answer({ state }: QueryContext, query: EntitlementArguments, io: Io): number {
  const { queue, user, json } = query;
  const queuePath = queue.toLowerCase();
  const found = entitlement(state, { queuePath, ...(user !== undefined && { user }) });
  if (found === undefined) {
    const paths = state.partitions.flatMap(({ queues }) => [...queues.rows()].map(pathOf)).sort();
    const some = `${paths.slice(0, 20).join(", ")}${paths.length > 20 ? " and others" : ""}`;
    return printError(io, `there is no queue ${quote(queue)}, only ${some}`);
  }
  printResult(io, json, found, renderEntitlement(found));
  return exitCodes.ok;
}

const pathOf = ({ path }: { readonly path: string }) => path;

function renderEntitlement(found: Entitlement): readonly string[] {
  const { queuePath, max, guaranteed, allocated, pending, headroom, loans, limits } = found;
  const columns = { max, guaranteed, used: allocated, pending, headroom };
  const types = new Set(Object.values(columns).flatMap((amounts) => Object.keys(amounts ?? {})));
  const titles = [queuePath, ...Object.keys(columns)];
  const rows = [...types]
    .sort()
    .map((type) => [
      type,
      ...Object.entries(columns).map(([title, amounts]) => cellOf(title, amounts, type)),
    ]);
  return [
    ...renderTable(
      titles.map((title, at) => ({ title, align: at === 0 ? "left" : "right" })),
      rows,
    ),
    ...renderFairShare(found),
    ...loans.map(renderLoan),
    ...limits.map(renderLimit),
  ];
}

/** Headroom is rounded down, so that it is never overstated. */
function cellOf(title: string, amounts: Sparse, type: ResourceType): string {
  const amount = amounts?.[type];
  if (amount === undefined) return "-";
  return renderAmount(type, amount, title === "headroom" ? "down" : "up");
}

function renderFairShare({ fairShare }: Entitlement): readonly string[] {
  if (fairShare === undefined) return [];
  const { weight, resources, pastUsage } = fairShare;
  const amounts = typesOf(resources).length === 0 ? "none" : renderResources(resources);
  const line = `fair share at the current demand: ${amounts} (weight ${weight})`;
  if (pastUsage === undefined) return [line];
  return [line, `past usage beyond the guarantee: ${(pastUsage * 100).toFixed(1)} % of capacity`];
}

function renderLoan({ path, lends, borrows }: Loan): string {
  const unused = `leaves ${renderResources(lends)} of its guarantee unused`;
  const parts = [
    ...(Object.keys(lends).length === 0 ? [] : [unused]),
    ...(Object.keys(borrows).length === 0 ? [] : [`borrows ${renderResources(borrows)}`]),
  ];
  return `${path} ${parts.join(" and ")}`;
}

function renderLimit({ at, max, allocated, ...counts }: LimitStanding): string {
  const { maxApplications, applications } = counts;
  const used = typesOf(max ?? noResources).map((type) => {
    const [has, may] = [allocated, max ?? noResources].map((some) => amountOf(some, type));
    return `${renderAmount(type, has ?? 0)} of ${renderAmount(type, may ?? 0)} ${type}`;
  });
  const running =
    maxApplications === 0 ? [] : [`${applications} of ${maxApplications} applications`];
  return `${boundOf(at)}: ${[...used, ...running].join(", ")} used`;
}
