import type { PodSpec } from "../parsing/pod-object.js";

/** The features that Kubernetes 1.37 requires of a node at scheduling time, and what needs each. */
const features: readonly (readonly [name: string, isNeeded: (spec: PodSpec) => boolean])[] = [
  [
    "RestartAllContainersOnContainerExits",
    ({ containers = [], initContainers = [] }) =>
      [...containers, ...initContainers].some(({ restartPolicyRules }) =>
        restartPolicyRules?.some(({ action }) => action === "RestartAllContainers"),
      ),
  ],
  [
    "VolumeBindMountOptions",
    ({ containers = [], initContainers = [] }) =>
      [...containers, ...initContainers].some(({ volumeMounts }) =>
        volumeMounts?.some(({ bindMountOptions }) => bindMountOptions?.length),
      ),
  ],
  [
    "UserNamespacesHostNetworkSupport",
    ({ hostNetwork, hostUsers }) => hostNetwork === true && hostUsers === false,
  ],
];

/** What a pod needs in `status.declaredFeatures` of its node. */
export function requiredFeaturesOf(spec: PodSpec): readonly string[] {
  return features.filter(([, isNeeded]) => isNeeded(spec)).map(([name]) => name);
}
