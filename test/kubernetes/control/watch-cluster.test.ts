import { Readable } from "node:stream";
import { expect, test } from "vitest";
import type { Change } from "../../../src/kubernetes/cache/change.js";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { fetchCluster } from "../../../src/kubernetes/control/fetch-cluster.js";
import { watchCluster } from "../../../src/kubernetes/control/watch-cluster.js";
import { slow } from "../../support/tiers.js";
import { node, podGroup } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

const queues = { namespace: "ganger", names: ["queues"] };

/** A server with empty core resources and no API groups, except where `answer` says otherwise. */
function server(answer: (path: string) => unknown) {
  return fakeApi(
    ({ path }) => {
      const given =
        answer(path) ?? (path.startsWith("/api/") ? {} : new ApiError(404, "not found"));
      if (given instanceof ApiError) throw given;
      return given;
    },
    async () => Readable.from([], { objectMode: false }),
  );
}

async function initialSync(answer: (path: string) => unknown) {
  const stop = new AbortController();
  const changes: Change[] = [];
  const notices: string[] = [];
  const onNotice = (message: string) => notices.push(message);
  await watchCluster(server(answer), {
    queues,
    signal: stop.signal,
    onChange: (change) => changes.push(change),
    onReady: () => stop.abort(),
    onFault: () => {},
    onNotice,
    onNoQueues: onNotice,
  });
  return {
    notices,
    ofKind: (prefix: string) => changes.filter(({ kind }) => kind.startsWith(prefix)),
  };
}

test.each(["v1alpha2", "v1alpha3", "v1beta1", "v1"])(
  "PodGroups are found in %s",
  async (version) => {
    const apiVersion = `scheduling.k8s.io/${version}`;
    const answer = (path: string) => {
      if (path === "/apis/scheduling.k8s.io") return { versions: [{ version }] };
      return path.startsWith(`/apis/${apiVersion}/podgroups`)
        ? { items: [podGroup("g", 2)] }
        : undefined;
    };
    expect((await initialSync(answer)).ofKind("podGroup")).toMatchObject([
      { podGroup: { name: "g", apiVersion } },
    ]);
    expect((await fetchCluster(server(answer), queues)).items).toMatchObject([{ apiVersion }]);
  },
);

test("a resource that may not be read is logged once and does not delay the start", async () => {
  const { notices } = await initialSync((path) =>
    path.includes("/compositepodgroups") ? new ApiError(403, "forbidden") : undefined,
  );
  expect(notices).toEqual(["continuing without compositepodgroups: forbidden"]);
});

test("a list that expires between pages starts again, and drops what is gone", async () => {
  const pages = [
    { items: [node("old")], metadata: { continue: "a+b" } },
    new ApiError(410, "expired"),
    { items: [node("n1")], metadata: { continue: "c" } },
    { items: [node("n2")] },
  ];
  const queries: string[] = [];
  const { ofKind } = await initialSync((path) =>
    path.includes("/nodes") ? pages[queries.push(path.replace(/.*\?/, "")) - 1] : undefined,
  );
  expect(queries).toEqual([
    "limit=500",
    "limit=500&continue=a%2Bb",
    "limit=4000",
    "limit=4000&continue=c",
  ]);
  expect(ofKind("node")).toMatchObject([
    ...["old", "n1", "n2"].map((name) => ({ node: { name } })),
    { kind: "nodeGone", name: "old" },
  ]);
});

test("if every continue token expires, the pages grow until one holds the list", slow, async () => {
  const limits: string[] = [];
  const answer = (path: string) => {
    if (!path.includes("/nodes")) return undefined;
    if (path.includes("continue=")) return new ApiError(410, "expired");
    limits.push(path.replace(/.*limit=/, ""));
    return path.endsWith("limit=0")
      ? { items: [node("n1"), node("n2")] }
      : { items: [node("n1")], metadata: { continue: "c" } };
  };
  const { ofKind } = await initialSync(answer);
  expect(limits.splice(0)).toEqual(["500", "4000", "32000", "0"]);
  expect(ofKind("node").at(-1)).toMatchObject({ node: { name: "n2" } });
  expect((await fetchCluster(server(answer), queues)).items).toHaveLength(2);
  expect(limits).toEqual(["500", "4000", "32000", "0"]);
});

test("a snapshot fails if even an unpaged list expires", async () => {
  const api = server((path) => (path.includes("/nodes") ? new ApiError(410, "gone") : undefined));
  await expect(fetchCluster(api, queues)).rejects.toThrow("gone");
});

test.each([
  ["get", "/configmaps/queues"],
  ["list", "/configmaps?fieldSelector=metadata.name=queues"],
])("a snapshot needs only the right to %s the ConfigMaps", async (verb, allowed) => {
  const map = { data: { "queues.yaml": "partitions: []" } };
  const api = server((path) => {
    if (path.endsWith(allowed)) return verb === "get" ? map : { items: [map] };
    return path.includes("/configmaps") ? new ApiError(403, "forbidden") : undefined;
  });
  expect((await fetchCluster(api, queues)).queues).toBe("partitions: []");
});

test("a role without attachment limits does not delay the start", async () => {
  const { notices } = await initialSync((path) =>
    /csinodes|volumeattachments/.test(path) ? new ApiError(403, "forbidden") : undefined,
  );
  expect(notices.sort()).toEqual([
    "continuing without csinodes: forbidden",
    "continuing without volumeattachments: forbidden",
  ]);
});

test("a damaged compressed queue file is rejected, not taken as absent", async () => {
  const items = [{ binaryData: { "queues.yaml.gz": "AAAA" } }];
  const { ofKind } = await initialSync((path) =>
    path.includes("/configmaps") ? { items } : undefined,
  );
  expect(ofKind("queues")).toMatchObject([
    { request: { refused: { message: expect.stringContaining("queues.yaml.gz cannot be read") } } },
  ]);
});
