import { expect, test } from "vitest";
import type { Request } from "../../../src/core/contract/input.js";
import type { Change } from "../../../src/kubernetes/cache/change.js";
import { ClusterBook } from "../../../src/kubernetes/cache/cluster-book.js";
import type { InCore } from "../../../src/kubernetes/cache/entries.js";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { applyChange } from "../../../src/kubernetes/reconcile/apply-change.js";
import { toRequests } from "../../../src/kubernetes/reconcile/to-requests.js";
import { resources } from "../../../src/testing/index.js";
import { aPod } from "../support/fake-kubernetes.js";

const settings = { schedulerName: "ganger", gatherMs: 2000, startGate: "fit" } as const;

function aNode(name: string, amounts = "vcore=4", isSchedulable = true): Change {
  const allocatable = resources(amounts);
  return { kind: "node", node: { name, allocatable, isSchedulable, labels: {}, taints: [] } };
}

/** A book of two nodes in which the core has so much of the pod `p`. */
function aBook(held: InCore): ClusterBook {
  const book = new ClusterBook(settings);
  toRequests(book, [aNode("n1"), aNode("n2"), podIs({})], 0);
  const pod = book.pods.get("uid-p");
  if (pod !== undefined) pod.inCore = held;
  return book;
}

function podIs(facts: Partial<PodFacts>): Change {
  return { kind: "pod", pod: aPod("p", "vcore=1", facts) };
}

function words(request: Request): string {
  switch (request.kind) {
    case "node":
      return `${request.action} ${request.nodeID}`;
    case "allocation":
      return `allocation on ${request.nodeID} of ${request.resourcePerAlloc["vcore"]}`;
    case "ask":
      return `ask of ${request.resourceAsk["vcore"]}`;
    case "releaseAllocation":
      return `release ${request.terminationType}`;
    default:
      return request.kind;
  }
}

const nothing: InCore = { as: "nothing" };
const asked: InCore = { as: "ask" };
const onN1: InCore = { as: "allocation", nodeName: "n1" };

const rows: readonly (readonly [has: InCore, now: Change, sent: readonly string[]])[] = [
  [nothing, podIs({}), ["ask of 1"]],
  [nothing, podIs({ nodeName: "n1" }), ["allocation on n1 of 1"]],
  [nothing, podIs({ isGated: true }), []],
  [nothing, podIs({ unsupported: "Host ports are not supported." }), []],
  [nothing, podIs({ isLeaving: true }), []],
  [asked, podIs({}), []],
  [asked, podIs({ resources: resources("vcore=2") }), ["ask of 2"]],
  [asked, podIs({ constraints: { nodeSelector: { disk: "ssd" } } }), ["ask of 1"]],
  [asked, podIs({ nodeName: "n2" }), ["allocation on n2 of 1"]],
  [asked, podIs({ isLeaving: true }), ["release STOPPED_BY_RM"]],
  [onN1, podIs({}), []],
  [onN1, podIs({ nodeName: "n1" }), []],
  [onN1, podIs({ nodeName: "n1", isLeaving: true }), []],
  [onN1, podIs({ nodeName: "n1", resources: resources("vcore=2") }), ["allocation on n1 of 2"]],
  [onN1, podIs({ nodeName: "n2" }), ["release STOPPED_BY_RM", "allocation on n2 of 1"]],
  [onN1, podIs({ nodeName: "n1", hasEnded: true }), ["removeApplication", "release STOPPED_BY_RM"]],
  [onN1, { kind: "podGone", uid: "uid-p" }, ["removeApplication", "release STOPPED_BY_RM"]],
];

test.each(rows)("the core has %j, and now %j", (held, change, sent) => {
  expect(toRequests(aBook(held), [change], 1).map(words)).toEqual(sent);
});

test("node changes become node requests", () => {
  const book = aBook(nothing);
  const steps: readonly (readonly [Change, readonly string[]])[] = [
    [aNode("n1"), []],
    [aNode("n1", "vcore=5"), ["UPDATE n1"]],
    [aNode("n1", "vcore=5", false), ["DRAIN_NODE n1"]],
    [aNode("n1", "vcore=4", true), ["UPDATE n1", "DRAIN_TO_SCHEDULABLE n1"]],
    [{ kind: "nodeGone", name: "n1" }, ["DECOMISSION n1"]],
    [{ kind: "nodeGone", name: "n1" }, []],
    [aNode("n1", "vcore=4", false), ["CREATE_DRAIN n1"]],
  ];
  toRequests(book, [], 1);
  for (const [change, sent] of steps) {
    expect([change, toRequests(book, [change], 1).map(words)]).toEqual([change, sent]);
  }
});

test("changes that cancel out send nothing", () => {
  const book = new ClusterBook(settings);
  for (const change of [podIs({}), { kind: "podGone", uid: "uid-p" } as const]) {
    applyChange(book, change, 0);
  }
  expect(toRequests(book, [], 0)).toEqual([]);
  expect(book.applications.size).toBe(0);
});
