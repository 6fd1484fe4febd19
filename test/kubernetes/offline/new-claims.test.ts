import { expect, test } from "vitest";
import {
  boundTo,
  claim,
  nodes,
  onlyInZone,
  pod,
  storageClass,
  volume,
} from "../support/objects.js";
import { submit } from "./submit.js";

const user = pod("x", {
  spec: { volumes: [{ name: "d", persistentVolumeClaim: { claimName: "data" } }] },
});
const immediate = storageClass("fast", { volumeBindingMode: "Immediate" });
const disk = volume("disk", "manual", "a");

test.each([
  ["names its volume", [disk, claim("data", "", { spec: { volumeName: "disk" } })], [], ["a1"]],
  ["comes with a volume of its class", [disk, claim("data", "manual")], [immediate], ["a1"]],
  ["comes with its class", [immediate, claim("data", "fast")], [], ["a1"]],
  ["has a class of the cluster", [claim("data", "fast")], [immediate, disk], ["a1"]],
  ["was not exported", [disk, immediate], [], ["a1"]],
  ["has a class in one zone", [claim("data", "b")], [storageClass("b", onlyInZone("b"))], ["b1"]],
  [
    "is bound already",
    [claim("data", "")],
    [volume("v", "", "b"), claim("data", "", boundTo("v"))],
    ["b1"],
  ],
  ["has a misspelled class", [claim("data", "fsat")], [immediate], []],
  ["is pending in the cluster", [], [immediate, claim("data", "fast")], []],
])("a submitted pod whose claim %s", (_, manifest, exported, placed) => {
  expect(submit([...manifest, user], [...nodes("a1 b1"), ...exported]).nodes).toEqual(placed);
});
