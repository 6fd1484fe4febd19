import { join } from "node:path";
import { expect } from "vitest";
import { type Api, openApi } from "../bed/api.js";
import type { Bed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { manifests } from "./installed-cluster.js";

/** Creates a namespace, and a client that has only the role `edit` there. Needs the controllers. */
export async function editorOf(bed: Bed, namespace: string): Promise<Api> {
  const path = `/api/v1/namespaces/${namespace}`;
  const metadata = { name: "editor" };
  await bed.api.post("/api/v1/namespaces", { metadata: { name: namespace } });
  await bed.api.post(`${path}/serviceaccounts`, { metadata });
  await bed.api.post(`/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`, {
    metadata,
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "edit" },
    subjects: [{ kind: "ServiceAccount", namespace, ...metadata }],
  });
  const { status } = await bed.api.post(`${path}/serviceaccounts/editor/token`, { spec: {} });
  const api = openApi({ ...bed, token: status.token });
  await until(async () => expect((await api.get(`${path}/pods`)).items).toEqual([]));
  return api;
}

/** The kubeconfig of an account that has only the shipped role for a trial. */
export async function trialKubeconfig(bed: Bed): Promise<string> {
  await bed.kubectl("apply", "-f", join(manifests, "trial-role.yaml"));
  await bed.kubectl("create", "serviceaccount", "trial");
  const binding = ["--clusterrole=ganger-trial", "--serviceaccount=default:trial"];
  await bed.kubectl("create", "clusterrolebinding", "trial", ...binding);
  return bed.kubeconfigOf("default", "trial");
}
