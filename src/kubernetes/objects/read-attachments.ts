import * as z from "zod";
import { parseObject } from "./parsing/parse-object.js";

/** A volume as its CSI driver knows it. Several PersistentVolumes may name the same one. */
export interface Disk {
  readonly driver: string;
  readonly handle: string;
}

/** The source fields of a PersistentVolume that count against an attachment limit. */
export const diskSources = {
  csi: z.object({ driver: z.string(), volumeHandle: z.string() }).partial().optional(),
  awsElasticBlockStore: z.object({ volumeID: z.string().optional() }).optional(),
  azureDisk: z.object({ diskURI: z.string().optional() }).optional(),
  cinder: z.object({ volumeID: z.string().optional() }).optional(),
  gcePersistentDisk: z.object({ pdName: z.string().optional() }).optional(),
  portworxVolume: z.object({ volumeID: z.string().optional() }).optional(),
};

type DiskSources = z.infer<z.ZodObject<typeof diskSources>>;

/** The in-tree plugins that Kubernetes redirects to a CSI driver: source, provisioner, driver. */
const migrations = [
  ["awsElasticBlockStore", "kubernetes.io/aws-ebs", "ebs.csi.aws.com"],
  ["azureDisk", "kubernetes.io/azure-disk", "disk.csi.azure.com"],
  ["cinder", "kubernetes.io/cinder", "cinder.csi.openstack.org"],
  ["gcePersistentDisk", "kubernetes.io/gce-pd", "pd.csi.storage.gke.io"],
  ["portworxVolume", "kubernetes.io/portworx-volume", "pxd.portworx.com"],
] as const;

/** The disk behind a PersistentVolume; undefined if no CSI driver attaches it. */
export function findDisk(sources: DiskSources): Disk | undefined {
  const { driver, volumeHandle: handle } = sources.csi ?? {};
  if (driver && handle) return { driver, handle };
  for (const [field, , migrated] of migrations) {
    const [id] = Object.values(sources[field] ?? {});
    if (id) return { driver: migrated, handle: id };
  }
  return undefined;
}

/** The CSI driver that will attach the volumes of a provisioner. */
export function driverOf(provisioner: string): string {
  return migrations.find(([, name]) => name === provisioner)?.[2] ?? provisioner;
}

const csiNodeSchema = z.object({
  spec: z
    .object({
      // The API server writes null for a node without drivers.
      drivers: z
        .array(
          z.object({
            name: z.string(),
            allocatable: z.object({ count: z.int().nonnegative().nullish() }).nullish(),
          }),
        )
        .nullish(),
    })
    .optional(),
});

/** By installed driver, how many volumes a node can attach. */
export type AttachLimits = ReadonlyMap<string, number>;

/** Reads a CSINode. May throw `InvalidObject`. */
export function readAttachLimits(object: object): AttachLimits {
  const drivers = parseObject(csiNodeSchema, object).spec?.drivers ?? [];
  return new Map(
    drivers.map(({ name, allocatable }) => [name, allocatable?.count ?? Number.POSITIVE_INFINITY]),
  );
}

const attachmentSchema = z.object({
  metadata: z.object({ name: z.string().default("") }).prefault({}),
  spec: z.object({
    attacher: z.string(),
    nodeName: z.string(),
    source: z.object({ persistentVolumeName: z.string().optional() }).optional(),
  }),
});

/** A VolumeAttachment. It exists until its volume has been detached. */
export interface Attachment {
  readonly name: string;
  readonly nodeName: string;
  readonly driver: string;
  /** The name of its PersistentVolume. Null: a pod names the disk inline. */
  readonly volumeName: string | null;
}

/** Reads a VolumeAttachment. May throw `InvalidObject`. */
export function readAttachment(object: object): Attachment {
  const { metadata, spec } = parseObject(attachmentSchema, object);
  const volumeName = spec.source?.persistentVolumeName ?? null;
  return { name: metadata.name, nodeName: spec.nodeName, driver: spec.attacher, volumeName };
}
