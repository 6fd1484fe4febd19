import { fieldKeys } from "../../objects/parsing/field-keys.js";
import type { Quantities, VolumeObject } from "../../objects/parsing/pod-object.js";
import { isMounted } from "./claims.js";
import { patch } from "./patch.js";
import { propertiesUnder, requestsOf, type SparkRole, type SparkSpec } from "./spark-spec.js";
import { parseField, podTemplate } from "./spec-schema.js";
import { annotated, labelled, type NewPod, type Workload } from "./workload.js";

/** A driver or executor pod: its template, overridden by Spark properties, then by the spec. */
export function sparkPodOf(app: Workload, spec: SparkSpec, role: SparkRole): NewPod {
  const { template = {}, labels = {}, annotations = {}, tolerations = [], ...own } = spec[role];
  const { nodeSelector, initContainers, priorityClassName, hostNetwork, sidecars } = own;
  const { containers = [], tolerations: inTemplate = [], affinity } = template.spec ?? {};
  const defaultName = `spark-kubernetes-${role}`;
  const main = containers.find(({ name }) => name === defaultName) ?? containers[0];
  const requests = { ...totalRequests(spec, { [role]: 1 }), ...devicesOf(spec, role) };
  const inherited = Object.entries(app.labels).filter(
    ([key]) => !key.startsWith("kueue.x-k8s.io/"),
  );
  const specs = [
    { nodeSelector: propertiesUnder(spec, "kubernetes.node.selector") },
    { nodeSelector: spec.nodeSelector },
    { nodeSelector: propertiesUnder(spec, `kubernetes.${role}.node.selector`) },
    { containers: [{ name: main?.name ?? defaultName, resources: { requests } }] },
    { nodeSelector, initContainers, priorityClassName, hostNetwork, containers: sidecars },
    { tolerations: [...inTemplate, ...tolerations], volumes: volumesOf(spec, role) },
  ];
  if (`spark.kubernetes.${role}.podTemplateFile` in spec.sparkConf)
    app.warn(`The podTemplateFile of the ${role} is not read.`);
  const pod = patch(
    {
      ...template,
      spec: { ...patch(template.spec ?? {}, ...specs), affinity: own.affinity ?? affinity },
    },
    annotated({ ...propertiesUnder(spec, `kubernetes.${role}.annotation`), ...annotations }),
    labelled({
      ...propertiesUnder(spec, `kubernetes.${role}.label`),
      ...Object.fromEntries(inherited),
      ...labels,
      "sparkoperator.k8s.io/app-name": app.name,
      "spark-app-name": app.name,
      [fieldKeys.sparkApplication]: app.name,
      [fieldKeys.sparkRole]: role,
    }),
  );
  return parseField(podTemplate, pod, `the ${role} pod`);
}

/** The CPU and memory of the Spark containers of so many pods. */
export function totalRequests(
  spec: SparkSpec,
  { driver = 0, executor = 0 }: Partial<Record<SparkRole, number>>,
): Quantities {
  const sum = (key: "milliCpu" | "memoryMiB") =>
    driver * requestsOf(spec, "driver")[key] + executor * requestsOf(spec, "executor")[key];
  return { cpu: `${sum("milliCpu")}m`, memory: `${sum("memoryMiB")}Mi` };
}

/** The GPUs and other devices of a Spark container. */
export function devicesOf(spec: SparkSpec, role: SparkRole): Quantities {
  const properties = propertiesUnder(spec, `${role}.resource`);
  const devices = Object.entries(properties).flatMap(([key, vendor]) => {
    const [name, field] = key.split(".");
    return field === "vendor" ? [[`${vendor}/${name}`, properties[`${name}.amount`] ?? 0]] : [];
  });
  const { gpu } = spec[role];
  return { ...Object.fromEntries(devices), ...(gpu && { [gpu.name]: gpu.quantity }) };
}

/**
 * Lists the volumes of a driver or executor. Spark creates an `OnDemand` claim for each pod, which
 * is scheduled like an ephemeral volume.
 */
function volumesOf(spec: SparkSpec, role: SparkRole): readonly VolumeObject[] {
  const prefix = `kubernetes.${role}.volumes.persistentVolumeClaim`;
  const names = Object.keys(propertiesUnder(spec, prefix)).map((key) => key.replace(/\..*/, ""));
  const claims = [...new Set(names)].map((name) => {
    const {
      claimName = "",
      storageClass,
      sizeLimit,
    } = propertiesUnder(spec, `${prefix}.${name}.options`);
    if (claimName !== "OnDemand") return { name, persistentVolumeClaim: { claimName } };
    const claim = {
      storageClassName: storageClass,
      resources: { requests: { storage: sizeLimit } },
    };
    return { name, ephemeral: { volumeClaimTemplate: { spec: claim } } };
  });
  return [...spec.volumes.filter(({ name }) => isMounted(name, [spec[role]])), ...claims];
}
