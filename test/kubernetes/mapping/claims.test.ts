import { expect, test } from "vitest";
import {
  freeClaimOf,
  type PersistentVolumeObject,
} from "../../../src/kubernetes/mapping/free-claim.js";
import type { PodObject } from "../../../src/kubernetes/mapping/pod-object.js";
import { PodReader } from "../../../src/kubernetes/mapping/pod-reader.js";

const claimRef = { namespace: "lab", name: "data" };

/** A volume that is bound to the claim `data` and ties nobody to a place. */
const aVolume = ({
  metadata,
  spec,
  status,
}: PersistentVolumeObject = {}): PersistentVolumeObject => ({
  metadata: { name: "pv-1", ...metadata },
  spec: { claimRef, accessModes: ["ReadWriteMany"], ...spec },
  status: { phase: "Bound", ...status },
});

const volumes: readonly [string, PersistentVolumeObject, string | null][] = [
  ["from anywhere", aVolume({ metadata: { labels: { a: "b" } } }), "lab/data"],
  ["that nobody claims", { status: { phase: "Available" } }, null],
  ["whose claim is gone", aVolume({ status: { phase: "Released" } }), null],
  ["on some nodes", aVolume({ spec: { nodeAffinity: { required: {} } } }), null],
  ["in one zone", aVolume({ metadata: { labels: { "topology.kubernetes.io/zone": "a" } } }), null],
  ["for one pod", aVolume({ spec: { accessModes: ["ReadWriteOncePod"] } }), null],
];

test.each(volumes)("the claim that is free by a volume %s", (_, volume, claim) => {
  expect(freeClaimOf(volume)).toBe(claim);
});

/** A pod with the claim `data`. */
const aPod = (uid: string, namespace = "lab", nodeName = ""): PodObject => ({
  metadata: { uid, namespace },
  spec: { nodeName, volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] },
});

test("pods are read again when their claim becomes free, and when it is so no more", () => {
  const reader = new PodReader();
  const told = (pods: ReturnType<PodReader["learnVolume"]>) =>
    pods.map(({ uid, unsupported }) => [uid, unsupported === null]);

  expect(reader.read(aPod("a")).unsupported).toContain('Claim "data"');
  reader.read(aPod("elsewhere", "other"));
  reader.read(aPod("placed"));
  reader.read(aPod("placed", "lab", "n1"));
  reader.read(aPod("gone"));
  reader.forget("gone");

  expect(told(reader.learnVolume(aVolume()))).toEqual([["a", true]]);
  expect(told(reader.learnVolume(aVolume()))).toEqual([]);
  expect(reader.read(aPod("b")).unsupported).toBeNull();
  expect(told(reader.learnVolume(aVolume({ status: { phase: "Released" } })))).toEqual([
    ["a", false],
    ["b", false],
  ]);
  reader.learnVolume(aVolume());
  expect(told(reader.forgetVolume("pv-1"))).toEqual([
    ["a", false],
    ["b", false],
  ]);
  expect(told(reader.forgetVolume("pv-1"))).toEqual([]);
});
