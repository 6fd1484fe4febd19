import { mkdirSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { connect } from "../../../src/kubernetes/control/api.js";
import { openConfig } from "../../../src/kubernetes/control/open-config.js";
import { Folder } from "../../support/folder.js";
import { startFake } from "./fake-server.js";

const folder = new Folder();

afterEach(() => {
  vi.unstubAllEnvs();
});

test("a missing kubeconfig is an error", async () => {
  vi.stubEnv("KUBECONFIG", "");
  vi.stubEnv("HOME", mkdtempSync(join(tmpdir(), "ganger-")));
  await expect(openConfig(undefined)).rejects.toThrow("no kubeconfig");
});

/** A kubeconfig whose server, token and namespace are called `name`. All call their user `admin`. */
function kubeconfig(name: string, { current = name, entry = name } = {}): string {
  const cluster = { server: `https://${name}.invalid`, "certificate-authority": "ca.crt" };
  return JSON.stringify({
    "current-context": current,
    clusters: [{ name: entry, cluster }],
    users: [{ name: "admin", user: { token: name } }],
    contexts: [{ name: entry, context: { cluster: entry, user: "admin", namespace: name } }],
  });
}

mkdirSync(join(folder.path, "other"));
folder.file("ca.crt", "beside test");
folder.file("other/ca.crt", "beside production");
const files = {
  test: folder.file("test", kubeconfig("test")),
  production: folder.file("other/production", kubeconfig("production")),
  sameNames: folder.file("same", kubeconfig("same", { current: "test", entry: "test" })),
  noContext: folder.file("no-context", kubeconfig("unused", { current: "" })),
  onlyContext: folder.file("only-context", "# written by use-context\ncurrent-context: production"),
  empty: folder.file("empty", ""),
  comments: folder.file("comments", "---\n# nothing yet\n"),
  broken: folder.file("broken", "clusters: ["),
  missing: join(folder.path, "missing"),
  unnamed: "",
};

function openListed(names: string): ReturnType<typeof openConfig> {
  const paths = names.split(" ").map((name) => files[name]);
  vi.stubEnv("KUBECONFIG", paths.join(delimiter));
  return openConfig(undefined);
}

test.each([
  ["test production", "test", "test"],
  ["production test", "production", "production"],
  ["test sameNames", "test", "test"],
  ["test test", "test", "test"],
  ["noContext test", "test", "unused"],
  ["onlyContext test production", "production", "test"],
  ["missing empty comments unnamed test missing", "test", "test"],
])("KUBECONFIG of %s means the cluster %s with the token %s", async (names, cluster, token) => {
  const { config, namespace } = await openListed(names);
  const options = { headers: {}, ca: "" };
  await config.applyToHTTPSOptions(options);
  expect(config.getCurrentCluster()?.server).toBe(`https://${cluster}.invalid`);
  expect(namespace).toBe(cluster);
  expect(options.headers).toMatchObject({ Authorization: `Bearer ${token}` });
  expect(String(options.ca)).toBe(`beside ${cluster}`);
});

test.each([
  ["missing empty", /no kubeconfig/],
  ["noContext empty", /no kubeconfig/],
  ["onlyContext test", /no kubeconfig whose current context/],
  ["broken test", /unexpected end/],
])("KUBECONFIG of %s is an error", async (names, message) => {
  await expect(openListed(names)).rejects.toThrow(message);
});

test("a given file is not merged with KUBECONFIG", async () => {
  vi.stubEnv("KUBECONFIG", [files.test, files.sameNames].join(delimiter));
  expect((await openConfig(files.production)).namespace).toBe("production");
});

test.each([
  ["no expiry", undefined],
  ["a later expiry", "2999-01-01T00:00:00Z"],
])("a plugin runs once more if its token with %s is rejected", async (_, expirationTimestamp) => {
  const runs = folder.file("runs", "");
  let valid = "";
  const rotate = (token: string): string => {
    valid = `Bearer ${token}`;
    return folder.file("answer", JSON.stringify({ status: { token, expirationTimestamp } }));
  };
  const args = ["-c", 'printf x >> "$0"; cat "$1"', runs, rotate("first")];
  let delayMs = 0;
  const server = await startFake(
    ({ headers }, response) => {
      if (headers.authorization === valid) return void response.end("{}");
      // Some rejections arrive after the new token.
      delayMs += 20;
      setTimeout(() => response.writeHead(401).end(), delayMs);
    },
    { exec: { command: "sh", args } },
  );
  onTestFinished(server.stop);
  const { config } = await openConfig(folder.file("plugin", server.config.exportConfig()));
  const api = connect(config);
  onTestFinished(api.close);
  const requestMany = () => Promise.all(Array.from({ length: 10 }, () => api.request("GET", "/")));
  await requestMany();
  await requestMany();
  expect(readFileSync(runs, "utf8")).toBe("x");
  rotate("second");
  await requestMany();
  expect(readFileSync(runs, "utf8")).toBe("xx");
});
