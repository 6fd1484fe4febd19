import { hashOf } from "../../../core/base/hash.js";
import type { Millis } from "../../../core/base/time.js";
import type { PodSpec, PodStatus, VolumeObject } from "../parsing/pod-object.js";

/** Why a kubelet has not started a pod. */
export interface StartFailure {
  /** The kubelet's reason, such as `ImagePullBackOff`. */
  readonly reason: string;
  /**
   * - `node`: rejected for a fault of the node.
   * - `size`: rejected because its requests do not fit there.
   * - `error`: any other rejection or failed start, which may be the pod's own fault.
   * - `waiting`: an error that the kubelet retries, and that often passes.
   * - `sandbox`: its volumes, devices or network are not ready, as is normal for a while.
   */
  readonly kind: "node" | "size" | "error" | "waiting" | "sandbox";
  /** Until when the pod was still working, for example in its init containers. */
  readonly since?: Millis;
  /** For `sandbox`: it has volumes or claimed devices that may never become ready. */
  readonly hasMounts?: boolean;
}

const nodeFaults = /^(UnexpectedAdmissionError|NodeShutdown)$/;
const misfits = /^(OutOf.+|(TopologyAffinity|SMTAlignment)Error)$/;
const runtimeErrors = /^(StartError|ContainerCannotRun|RunContainerError)$/;
const retriedErrors =
  /^(ErrImage.*|Image(PullBackOff|InspectError)|InvalidImageName|RegistryUnavailable|SignatureValidationFailed|(CreateContainer.*|Pre(Create|Start)Hook)Error)$/;

/** Undefined for a pod that runs, pulls an image, or has crashed after its start. */
export function readStartFailure(status: PodStatus, spec: PodSpec): StartFailure | undefined {
  const { phase, conditions, initContainerStatuses, containerStatuses } = status;
  if (phase === "Failed") {
    const reason = status.reason || "Rejected";
    if (nodeFaults.test(reason)) return { reason, kind: "node" };
    if (misfits.test(reason)) return { reason, kind: "size" };
    if (`${status.message}`.startsWith("Pod was rejected")) return { reason, kind: "error" };
  }
  const conditionOf = (name: string) => conditions?.find(({ type }) => type === name);
  const failure = (reason: string, kind: StartFailure["kind"]): StartFailure => {
    const last = conditionOf(phase === "Running" ? "Ready" : "Initialized");
    return { reason, kind, since: Date.parse(last?.lastTransitionTime ?? "") || 0 };
  };
  for (const { state, lastState } of [
    ...(initContainerStatuses ?? []),
    ...(containerStatuses ?? []),
  ]) {
    const isInBackoff = state?.waiting?.reason === "CrashLoopBackOff";
    const latest = isInBackoff ? lastState?.terminated : (state?.waiting ?? state?.terminated);
    const reason = latest?.reason ?? "";
    if (runtimeErrors.test(reason)) return failure(reason, "error");
    if (phase === "Pending" && retriedErrors.test(reason)) return failure(reason, "waiting");
  }
  return phase === "Pending" && conditionOf("PodReadyToStartContainers")?.status === "False"
    ? { ...failure("PodSandboxNotReady", "sandbox"), hasMounts: hasMounts(spec) }
    : undefined;
}

/** Nearly every pod has the volume of its service account, and many an `emptyDir` for `/dev/shm`. */
function hasMounts({ volumes, resourceClaims }: PodSpec): boolean {
  const canFail = ({ name, emptyDir, downwardAPI }: VolumeObject): boolean =>
    !(emptyDir || downwardAPI || `${name}`.startsWith("kube-api-access-"));
  return Boolean(resourceClaims?.length || volumes?.some(canFail));
}

/** A hash of a pod's images and executables. Pods that share it also share a misspelling in them. */
export function programOf({ containers, initContainers }: PodSpec): number {
  const all = [...(initContainers ?? []), ...(containers ?? [])];
  return hashOf(all.map(({ image, command }) => `${image} ${command?.[0]}`).join());
}
