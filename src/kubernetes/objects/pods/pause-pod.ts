import type { Pod } from "../../../constraints/index.js";
import type { Resources } from "../../../core/model/resources/resources.js";
import { writeAmounts } from "../declarations/write-gang.js";

/** Does nothing but sleep. */
const pauseImage = "registry.k8s.io/pause:3.10";

/** The settings that admission control may check on a pod that ganger invents. */
export interface PauseSettings {
  readonly schedulerName: string;
  readonly placeholderImage?: string | undefined;
}

/**
 * The spec of a pod that only takes up capacity: a placeholder, or the template of a
 * CapacityBuffer. It passes ganger's policies and, without host ports, the restricted Pod Security
 * Standard.
 */
export function pausePodSpec(
  { constraints, hostPorts }: Pick<Pod, "constraints" | "hostPorts">,
  resources: Resources,
  { schedulerName, placeholderImage: image = pauseImage }: PauseSettings,
) {
  const amounts = writeAmounts(resources);
  const ports = hostPorts?.map((port) => ({ ...port, containerPort: port.hostPort }));
  const seccompProfile = { type: "RuntimeDefault" };
  return {
    ...constraints,
    schedulerName,
    restartPolicy: "Never",
    terminationGracePeriodSeconds: 0,
    automountServiceAccountToken: false,
    securityContext: { runAsNonRoot: true, runAsUser: 65535, seccompProfile },
    containers: [
      {
        name: "pause",
        image,
        // Extended resources need a limit equal to the request.
        resources: { requests: amounts, limits: amounts },
        ...(ports && { ports }),
        securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
      },
    ],
  };
}
