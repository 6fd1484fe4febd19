import { expect, test } from "vitest";
import { readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import type { Json } from "../bed/api.js";
import { recordedPods } from "../support/kubelet-statuses.js";
import { pod } from "../support/objects.js";

test.each(Object.entries(recordedPods))(
  "reads the statuses of a real kubelet: %s",
  (name, { spec, statuses, readAs }) => {
    const kinds = statuses.map((status: Json) => {
      const { startFailure } = readPod({ ...pod(name), spec: { ...spec, nodeName: "n0" }, status });
      if (!startFailure) return null;
      return startFailure.isMissing ? `${startFailure.kind}, missing` : startFailure.kind;
    });
    expect(kinds).toEqual(readAs);
  },
);
