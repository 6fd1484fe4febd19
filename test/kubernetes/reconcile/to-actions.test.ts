import { expect, test } from "vitest";
import type { Effect } from "../../../src/core/contract/response.js";
import type { TerminationType } from "../../../src/core/model/application/allocation.js";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { ClusterBook } from "../../../src/kubernetes/cache/cluster-book.js";
import { toActions } from "../../../src/kubernetes/reconcile/to-actions.js";
import { toRequests } from "../../../src/kubernetes/reconcile/to-requests.js";
import { resources } from "../../../src/testing/index.js";
import { aGang, aPod } from "../support/fake-kubernetes.js";

const gang = aGang(2, "vcore=1");
const seat = "driver-workers-1vz5pjg-0";

/** The driver of a gang that is still alone, one that runs, and a placeholder pod for it. */
function aBook(): ClusterBook {
  const book = new ClusterBook({ schedulerName: "ganger", gatherMs: 0, startGate: "fit" });
  const node = { name: "n1", allocatable: resources("vcore=9"), isSchedulable: true };
  const holder = { applicationID: "b", taskGroupName: "workers", isPlaceholder: true };
  toRequests(
    book,
    [
      { kind: "node", node: { ...node, labels: {}, taints: [] } },
      { kind: "pod", pod: aPod("driver", "vcore=1", { applicationID: "s", gang }) },
      { kind: "pod", pod: aPod("runs", "vcore=1", { applicationID: "b", nodeName: "n1" }) },
      { kind: "pod", pod: aPod("holder", "vcore=1", { ...holder, nodeName: "n1" }) },
    ],
    0,
  );
  toRequests(book, [], 0);
  return book;
}

const partitionName = "default";

function placed(applicationID: string, allocationKey: string): Effect {
  const about = { partitionName, applicationID, submission: 1, allocationKey, arrival: 1 };
  const size = { resourcePerAlloc: resources("vcore=1"), taskGroupName: "", nodeID: "n1" };
  return { kind: "newAllocation", ...about, ...size, placeholder: false, originator: false };
}

function released(
  applicationID: string,
  allocationKey: string,
  terminationType: TerminationType,
): Effect {
  const about = { partitionName, applicationID, submission: 1, allocationKey, arrival: 1 };
  return {
    kind: "releasedAllocations",
    releases: [{ ...about, terminationType, message: "why" }],
  };
}

function words(action: Action): string {
  switch (action.kind) {
    case "bind":
      return `bind ${action.pod.name} to ${action.nodeName}`;
    case "createPlaceholder":
      return `make ${action.seat.name} on ${action.nodeName}`;
    case "report":
      return `report on ${action.about}: ${action.reason}`;
    case "warn":
      return `warn ${action.about.name}`;
    default:
      return `${action.kind} ${action.pod.name}`;
  }
}

const rows: readonly (readonly [name: string, effect: Effect, done: readonly string[]])[] = [
  ["a pod is placed", placed("s", "uid-driver"), ["bind driver to n1"]],
  ["a pod that is bound is known again", placed("b", "uid-runs"), []],
  ["a placeholder is placed", placed("s", seat), [`make ${seat} on n1`]],
  ["an unknown placeholder is placed", placed("s", "other"), []],
  ["a placeholder is replaced", released("b", "holder", "PLACEHOLDER_REPLACED"), ["delete holder"]],
  ["a pod is preempted", released("b", "uid-runs", "PREEMPTED_BY_SCHEDULER"), ["evict runs"]],
  ["its gang has failed", released("s", "uid-driver", "TIMEOUT"), ["fail driver"]],
  ["a release is echoed", released("b", "uid-runs", "STOPPED_BY_RM"), []],
  [
    "a configuration is bad",
    { kind: "rejectedConfig", code: "CFG_YAML", path: "", reason: "no YAML" },
    ["report on queues: no YAML"],
  ],
  [
    "a node is refused",
    {
      kind: "rejectedNode",
      partitionName: "default",
      nodeID: "n1",
      code: "QUANTITY_OVERFLOW",
      reason: "too much",
    },
    ["report on node: too much"],
  ],
];

test.each(rows)("%s", (_, effect, done) => {
  expect(toActions(aBook(), [effect]).map(words)).toEqual(done);
});

test.each(["PLACEHOLDER_REPLACED", "PREEMPTED_BY_SCHEDULER"] as const)(
  "the release of a placeholder without a pod is confirmed at once: %s",
  (terminationType) => {
    const book = aBook();
    expect(toActions(book, [released("s", seat, terminationType)])).toEqual([]);
    expect(toRequests(book, [], 0)).toMatchObject([
      { kind: "releaseAllocation", allocationKey: seat, terminationType },
    ]);
  },
);
