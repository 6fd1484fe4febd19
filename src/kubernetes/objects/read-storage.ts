// Reads the storage objects that decide on which nodes a pod's volumes can be mounted or created.
// `filters/volume-plan.ts` matches the claims to the volumes.

import * as z from "zod";
import type { Expression, NodeSelectorTerm } from "../../constraints/index.js";
import { findController, findText, type ObjectMeta, type Texts } from "./parsing/object-meta.js";
import { parseObject } from "./parsing/parse-object.js";
import { readQuantity } from "./parsing/read-quantity.js";
import { labelSelector, nodeSelector } from "./parsing/selector-schemas.js";
import { diskSources, findDisk } from "./read-attachments.js";

/** The annotation of a claim that tells the provisioner which node the volume is for. */
export const selectedNodeKey = "volume.kubernetes.io/selected-node";

/** The older way to name a StorageClass. As in Kubernetes, it overrides `storageClassName`. */
const legacyClassKey = "volume.beta.kubernetes.io/storage-class";

interface StorageObject {
  readonly metadata?: ObjectMeta;
}

/**
 * A quantity in bytes. One that cannot be read counts as the largest safe integer, because elastic
 * file systems report more bytes than a double counts exactly.
 */
const bytes = z
  .union([z.string(), z.number()])
  .transform((amount) => readQuantity(amount, 0) ?? Number.MAX_SAFE_INTEGER);
const storage = z.object({ storage: bytes.optional() }).optional();
const status = z.object({ phase: z.string().optional() }).optional();
/** The fields by which claims and volumes are matched. */
const commonSpec = {
  storageClassName: z.string().default(""),
  volumeAttributesClassName: z.string().default(""),
  accessModes: z.array(z.string()).default([]),
  volumeMode: z.string().default("Filesystem"),
};

const claimSchema = z.object({
  spec: z
    .object({
      ...commonSpec,
      volumeName: z.string().default(""),
      selector: labelSelector.optional(),
      resources: z.object({ requests: storage }).optional(),
    })
    .prefault({}),
  status,
});

/** A PersistentVolumeClaim: the fields that scheduling needs. */
export type Claim = Readonly<ReturnType<typeof readClaim>>;

/** Reads a PersistentVolumeClaim. Throws `InvalidObject`. */
export function readClaim(object: StorageObject) {
  const { metadata = {} } = object;
  const { namespace = "", name = "", uid, resourceVersion, annotations } = metadata;
  const {
    spec: { resources, ...spec },
    status,
  } = parseObject(claimSchema, object);
  // A user can set `volumeName` too. Only this annotation shows that the controller has bound it.
  const isCompleted = findText(annotations, "pv.kubernetes.io/bind-completed") !== null;
  return {
    ...spec,
    key: `${namespace}/${name}`,
    namespace,
    name,
    uid,
    resourceVersion,
    storageClassName: findText(annotations, legacyClassKey) ?? spec.storageClassName,
    bytes: resources?.requests?.storage ?? 0,
    isBound: spec.volumeName !== "" && isCompleted,
    isLost: status?.phase === "Lost",
    isTerminating: Boolean(metadata.deletionTimestamp),
    /** The claim of an ephemeral volume must be owned by the pod that uses it. */
    ownerUID: findController(metadata)?.uid,
    /** The node for which a volume is being provisioned; null: none. */
    selectedNode: findText(annotations, selectedNodeKey),
  };
}

const volumeSchema = z.object({
  spec: z
    .object({
      ...commonSpec,
      ...diskSources,
      capacity: storage,
      claimRef: z
        .object({ namespace: z.string(), name: z.string(), uid: z.string() })
        .partial()
        .optional(),
      nodeAffinity: z.object({ required: nodeSelector.optional() }).optional(),
    })
    .prefault({}),
  status,
});

/** A PersistentVolume: the fields that scheduling needs. */
export type Volume = Readonly<ReturnType<typeof readVolume>>;

/** Reads a PersistentVolume. Throws `InvalidObject`. */
export function readVolume(object: StorageObject) {
  const {
    name = "",
    resourceVersion,
    labels = {},
    annotations,
    deletionTimestamp,
  } = object.metadata ?? {};
  const { spec, status } = parseObject(volumeSchema, object);
  const { capacity, claimRef, nodeAffinity, accessModes, volumeMode } = spec;
  const disk = findDisk(spec);
  return {
    accessModes,
    volumeMode,
    volumeAttributesClassName: spec.volumeAttributesClassName,
    name,
    resourceVersion,
    labels,
    storageClassName: findText(annotations, legacyClassKey) ?? spec.storageClassName,
    bytes: capacity?.storage ?? 0,
    /** The `namespace/name` of the claim that it is bound to or reserved for; undefined: none. */
    claimKey: claimRef && `${claimRef.namespace}/${claimRef.name}`,
    claimUID: claimRef?.uid,
    /** A node must match one of these terms. Undefined: it has no node affinity. */
    nodeTerms: nodeAffinity?.required?.nodeSelectorTerms,
    zones: zonesOf(labels),
    phase: status?.phase ?? "Available",
    isTerminating: Boolean(deletionTimestamp),
    // A volume with a disk counts against the attachment limit of its CSI driver on a node.
    ...(disk && { disk }),
  };
}

/** Labels that tie a volume to zones or regions without a node affinity. */
export const zoneKeys = [
  "topology.kubernetes.io/zone",
  "topology.kubernetes.io/region",
  "failure-domain.beta.kubernetes.io/zone",
  "failure-domain.beta.kubernetes.io/region",
];

/**
 * Turns the zone and region labels of a volume into requirements on a node's labels. A volume in
 * several zones lists them with `__` between them, as in `us-east-1a__us-east-1b`.
 */
function zonesOf(labels: Texts): readonly Expression[] {
  return zoneKeys.flatMap((key) => {
    const values = findText(labels, key)?.split("__");
    return values === undefined ? [] : [{ key, operator: "In", values }];
  });
}

const classSchema = z.object({
  provisioner: z.string().default(""),
  volumeBindingMode: z.enum(["Immediate", "WaitForFirstConsumer"]).default("Immediate"),
  allowedTopologies: z
    .array(
      z.object({
        matchLabelExpressions: z
          .array(z.object({ key: z.string(), values: z.array(z.string()) }))
          .default([]),
      }),
    )
    .default([]),
});

/** A StorageClass: how and where volumes are created for its claims. */
export interface StorageClass {
  /** What creates its volumes. Null: an administrator does. */
  readonly provisioner: string | null;
  /**
   * Its binding mode is `WaitForFirstConsumer`, so the scheduler's choice of a node comes first.
   */
  readonly waitsForConsumer: boolean;
  /** Volumes can be created for the nodes that match one of these terms. Empty: for all nodes. */
  readonly nodeTerms: readonly NodeSelectorTerm[];
}

/** Reads a StorageClass. Throws `InvalidObject`. */
export function readStorageClass(object: StorageObject): StorageClass {
  const { provisioner, volumeBindingMode, allowedTopologies } = parseObject(classSchema, object);
  return {
    provisioner: provisioner === "kubernetes.io/no-provisioner" ? null : provisioner || null,
    waitsForConsumer: volumeBindingMode === "WaitForFirstConsumer",
    nodeTerms: allowedTopologies.map(({ matchLabelExpressions }) => ({
      matchExpressions: matchLabelExpressions.map((each) => ({ ...each, operator: "In" })),
    })),
  };
}

const driverSchema = z.object({
  spec: z.object({ storageCapacity: z.boolean() }).partial().optional(),
});

const requiredDriverSchema = z.object({
  spec: z.object({ preventPodSchedulingIfMissing: z.literal(true) }),
});

/** Whether the volumes of a CSIDriver may be used only on nodes whose CSINode lists it. */
export function readIsDriverRequired(object: object): boolean {
  return requiredDriverSchema.safeParse(object).success;
}

/** Whether a CSIDriver publishes CSIStorageCapacity objects. */
export function readTracksCapacity(object: StorageObject): boolean {
  return parseObject(driverSchema, object).spec?.storageCapacity === true;
}

const capacitySchema = z.object({
  storageClassName: z.string(),
  nodeTopology: labelSelector.optional(),
  capacity: bytes.default(0),
  maximumVolumeSize: bytes.optional(),
});

/**
 * A CSIStorageCapacity: how many bytes of a StorageClass can still be provisioned for some nodes,
 * in total and in one volume.
 */
export type Capacity = Readonly<z.infer<typeof capacitySchema>>;

/** Reads a CSIStorageCapacity. Throws `InvalidObject`. */
export function readCapacity(object: StorageObject): Capacity {
  return parseObject(capacitySchema, object);
}
