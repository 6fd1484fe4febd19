import type { KubeConfig } from "@kubernetes/client-node";
import type { ClusterConfig } from "./access.js";

/** What the library makes up where it finds nothing: a server without TLS on this machine. */
const fallbackContext = "loaded-context";

/**
 * How to reach a cluster, and the namespace that is meant where none is given. Throws where nothing
 * names a cluster.
 *
 * @param file  a kubeconfig; undefined: what `kubectl` would take, or the rights of our own pod
 */
export async function openConfig(file: string | undefined): Promise<{
  readonly config: ClusterConfig;
  readonly namespace: string;
}> {
  const config = await newConfig();
  if (file === undefined) config.loadFromDefault();
  else config.loadFromFile(file);
  if (file === undefined && config.getCurrentContext() === fallbackContext) {
    throw new Error("there is no kubeconfig that names a cluster");
  }
  const context = config.getContextObject(config.getCurrentContext());
  return { config, namespace: context?.namespace ?? "default" };
}

/** The client library is an optional peer: only who reaches a cluster needs it. */
async function newConfig(): Promise<KubeConfig> {
  try {
    return new (await import("@kubernetes/client-node")).KubeConfig();
  } catch (fault) {
    const isMissing = fault instanceof Error && "code" in fault;
    if (!isMissing || fault.code !== "ERR_MODULE_NOT_FOUND") throw fault;
    throw new Error("this needs one more package: npm install @kubernetes/client-node@1");
  }
}
