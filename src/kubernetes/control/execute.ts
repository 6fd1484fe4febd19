import { hashOf } from "../../core/base/hash.js";
import type { Action, Subject } from "../mapping/action.js";
import { placeholderPod } from "../mapping/placeholder-pod.js";
import type { PodFacts } from "../mapping/read-pod.js";
import { type Api, ApiError } from "./api.js";
import { timeOf, warningAbout } from "./event.js";
import { retry } from "./retry.js";
import type { Semaphore } from "./semaphore.js";

type Eviction = Extract<Action, { readonly kind: "evict" }>;

/** What carrying out needs besides the server. */
export interface ExecuteOptions {
  /** Whether an action still has to be done; asked right before each try. */
  readonly isWanted: (action: Action) => boolean;
  /** Hears what went wrong before it is tried again. */
  readonly onFault: (fault: ApiError, action: Action) => void;
  readonly signal: AbortSignal;
  /** Those of all actions: what queued for a connection could not be called back. */
  readonly semaphore: Semaphore;
}

/**
 * Does what is to be done in the cluster, again and again until it is done or nobody wants it any
 * more. True if it was done here.
 */
export async function execute(api: Api, action: Action, options: ExecuteOptions): Promise<boolean> {
  const { isWanted, signal, semaphore } = options;
  const performIfWanted = async (): Promise<boolean> => {
    if (signal.aborted || !isWanted(action)) return false;
    await perform(api, action);
    return true;
  };
  const onFault = (fault: ApiError): void => {
    // Somebody was faster. The watch will tell, and then it is not wanted any more.
    if (fault.status !== 404 && fault.status !== 409) options.onFault(fault, action);
  };
  return (await retry(() => semaphore.take(performIfWanted), { onFault, signal })) ?? false;
}

async function perform(api: Api, action: Action): Promise<void> {
  switch (action.kind) {
    case "bind": {
      const { pod, nodeName } = action;
      const target = { apiVersion: "v1", kind: "Node", name: nodeName };
      const metadata = { name: pod.name, namespace: pod.namespace, uid: pod.uid };
      const binding = { apiVersion: "v1", kind: "Binding", metadata, target };
      await api.request("POST", `${pathOf(pod)}/binding`, binding);
      return;
    }
    case "createPlaceholder": {
      const { owner, gang, seat, nodeName } = action;
      const group = gang.taskGroups.find(({ name }) => name === seat.taskGroupName);
      if (group === undefined) return;
      const pod = placeholderPod(owner, gang, group, seat.name, nodeName);
      await api.request("POST", `/api/v1/namespaces/${owner.namespace}/pods`, pod);
      return;
    }
    case "delete": {
      await deletePod(api, action.pod, { gracePeriodSeconds: 0 });
      return;
    }
    case "evict":
      return await evict(api, action);
    case "fail": {
      const status = { phase: "Failed", reason: "GangFailed", message: action.reason };
      const metadata = { uid: action.pod.uid };
      await api.request("PATCH", `${pathOf(action.pod)}/status`, { metadata, status }, mergePatch);
      return;
    }
    case "warn":
      return await warn(api, action.about, "Misunderstood", action.message);
    case "report":
      return;
  }
}

/**
 * Says why first, so that nobody finds a pod gone without a reason. A Job can have its policy pass
 * over pods with this condition.
 */
async function evict(api: Api, { pod, cause, reason: message }: Eviction): Promise<void> {
  const { uid, namespace, name } = pod;
  await warn(api, { kind: "Pod", namespace, name, uid }, cause, message);
  const lastTransitionTime = timeOf(Date.now());
  const why = { status: "True", reason: cause, message, lastTransitionTime };
  const status = { conditions: [{ type: "DisruptionTarget", ...why }] };
  const contentType = "application/strategic-merge-patch+json";
  await api.request(
    "PATCH",
    `${pathOf(pod)}/status`,
    { metadata: { uid }, status },
    { contentType },
  );
  await deletePod(api, pod);
}

async function deletePod(api: Api, pod: PodFacts, options: object = {}): Promise<void> {
  const preconditions = { uid: pod.uid };
  const how = { apiVersion: "v1", kind: "DeleteOptions", preconditions, ...options };
  await api.request("DELETE", pathOf(pod), how);
}

/** After a restart it is there already; and where it cannot be written, nobody waits for it. */
async function warn(api: Api, about: Subject, reason: string, message: string): Promise<void> {
  const { namespace, name } = about;
  const hash = (hashOf(message) >>> 0).toString(36);
  const metadata = { namespace, name: `${name.slice(0, 200)}.${hash}` };
  const event = { ...warningAbout(about, reason, message, Date.now()), metadata };
  try {
    await api.request("POST", `/api/v1/namespaces/${namespace}/events`, event);
  } catch (fault) {
    if (!(fault instanceof ApiError) || fault.status === null) throw fault;
  }
}

const mergePatch = { contentType: "application/merge-patch+json" };

function pathOf({ namespace, name }: PodFacts): string {
  return `/api/v1/namespaces/${namespace}/pods/${name}`;
}
