import { execFile } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { mkdir, readFile, rename } from "node:fs/promises";
import { homedir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const run = promisify(execFile);

/** What is built from what: each module has a folder in `programs/` that pins its versions. */
const programs = {
  etcd: { module: "kubernetes", source: "go.etcd.io/etcd/server/v3" },
  kwok: { module: "kwok", source: "sigs.k8s.io/kwok/cmd/kwok" },
  "kube-apiserver": ofKubernetes("kube-apiserver"),
  "kube-scheduler": ofKubernetes("kube-scheduler"),
  "kube-controller-manager": ofKubernetes("kube-controller-manager"),
  kubectl: ofKubernetes("kubectl"),
  kuberay: { module: "operators", source: "github.com/ray-project/kuberay/ray-operator" },
  jobset: { module: "operators", source: "sigs.k8s.io/jobset" },
  lws: { module: "operators", source: "sigs.k8s.io/lws/cmd" },
  "mpi-operator": { module: "mpi", source: "github.com/kubeflow/mpi-operator/cmd/mpi-operator" },
  karpenter: { module: "karpenter", source: "sigs.k8s.io/karpenter/kwok" },
};

/** A program that the bed can build and run. */
export type Program = keyof typeof programs;

function ofKubernetes(name: string) {
  return { module: "kubernetes", source: `k8s.io/kubernetes/cmd/${name}` };
}

/** The path of a program: in the folder `GANGER_BED_BIN`, or else built once and cached. */
export async function getProgram(name: Program): Promise<string> {
  const folder = process.env["GANGER_BED_BIN"];
  if (folder && existsSync(join(folder, name))) return join(folder, name);
  const { module, source } = programs[name];
  const file = join(await cacheOf(module), name);
  if (existsSync(file)) return file;
  console.error(`Building ${name} for the test bed, once.`);
  const unfinished = `${file}.${process.pid}`;
  const flags = `-s -w -X k8s.io/component-base/version.gitVersion=${await readVersion()}`;
  await run(
    "go",
    [
      "build",
      "-trimpath",
      "-gcflags=all=-dwarf=false",
      "-ldflags",
      flags,
      "-o",
      unfinished,
      source,
    ],
    {
      cwd: pinsOf(module),
      env: { GOGC: "300", CGO_ENABLED: "0", ...process.env },
    },
  );
  await rename(unfinished, file);
  return file;
}

/** Builds the programs that are not in the cache. The add-ons are the operators and Karpenter. */
export async function buildPrograms(withAddOns: boolean): Promise<void> {
  for (const [name, { module }] of Object.entries(programs)) {
    if (withAddOns || ["kubernetes", "kwok"].includes(module)) await getProgram(name as Program);
  }
}

/** The version of Kubernetes, which its programs learn only when they are linked. */
async function readVersion(): Promise<string | undefined> {
  const pins = await readFile(join(pinsOf("kubernetes"), "go.mod"), "utf8");
  return /k8s\.io\/kubernetes (\S+)/.exec(pins)?.[1];
}

/** The folder of a Go module's sources, at the version that a folder in `programs/` pins. */
export async function getSources(pins: string, goModule: string): Promise<string> {
  const download = ["mod", "download", "-json", goModule];
  const { stdout } = await run("go", download, { cwd: pinsOf(pins) });
  return JSON.parse(stdout).Dir;
}

/** Outside the repository, and another one for other versions. */
async function cacheOf(module: string): Promise<string> {
  const hash = createHash("sha256").update(`${process.platform} ${process.arch}`);
  for (const pins of ["go.mod", "go.sum"]) {
    hash.update(await readFile(join(pinsOf(module), pins)));
  }
  const cache = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
  const folder = join(cache, "ganger", "test-bed", `${module}-${hash.digest("hex").slice(0, 12)}`);
  await mkdir(folder, { recursive: true });
  return folder;
}

function pinsOf(module: string): string {
  return join(import.meta.dirname, "programs", module);
}
