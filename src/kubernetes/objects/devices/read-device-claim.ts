// Reads ResourceClaims and ResourceClaimTemplates, with which pods request devices such as GPUs
// through dynamic resource allocation.
//
// The API has two forms of request, `exactly` and `firstAvailable`. Both become a list of
// alternatives here. For example, an exact request `gpu` is one alternative named `gpu`. A request
// `gpu` for the first available of `large` and `small` is the two alternatives `gpu/large` and
// `gpu/small`.
//
// A field that ganger does not know could change which devices are right. So the schemas of the
// spec keep unknown fields, and a claim that has one is marked `unsupported` instead of being
// allocated wrongly.

import * as z from "zod";
import type { Toleration } from "../../../constraints/constraints.js";
import { memoize } from "../parsing/intern.js";
import { findController, findText, type ObjectMeta, type Texts } from "../parsing/object-meta.js";
import { parseObject } from "../parsing/parse-object.js";
import { quote } from "../parsing/quote.js";
import { nodeSelector } from "../parsing/selector-schemas.js";
import type { Reach } from "./read-slice.js";
import { configurations, findUnknownField, listOf, quantity, selectors } from "./schemas.js";

/** A selector of a DeviceClass or a request. One without `cel` is of an unknown kind. */
export interface SelectorSpec {
  readonly cel?: { readonly expression: string } | undefined;
}

/** Settings for a driver, which are passed on unread. Without `requests`, they apply to all. */
export interface Configuration {
  readonly requests?: readonly string[] | undefined;
  readonly [field: string]: unknown;
}

/** An exact request, or one alternative of `firstAvailable`. */
export interface AlternativeSpec {
  readonly name: string;
  readonly deviceClassName: string;
  readonly selectors: readonly SelectorSpec[];
  /** How many devices it needs; `all`: every matching one. Default: 1. */
  readonly count: number | "all";
  /** It only monitors or manages its devices, and so does not take them from other claims. */
  readonly adminAccess?: boolean | undefined;
  readonly tolerations?: readonly Toleration[] | undefined;
  /** The quantities that it needs of each device's capacities, by name. */
  readonly capacity?: Texts | undefined;
}

/**
 * A constraint across devices: all devices of the named `requests`, or of all if that is empty,
 * must have equal (`matchAttribute`) or distinct values of an attribute.
 */
export interface ConstraintSpec {
  readonly requests: readonly string[];
  readonly kind: "matchAttribute" | "distinctAttribute";
  readonly attribute: string;
}

/** What a claim asks for. Equal specs usually share one object. */
export interface ClaimSpec {
  /** The alternatives of each request, the preferred one first. */
  readonly requests: readonly (readonly AlternativeSpec[])[];
  readonly constraints: readonly ConstraintSpec[];
  readonly config: readonly Configuration[];
  /** A feature of the claim that ganger lacks, as a noun phrase for a message. Absent: none. */
  readonly unsupported?: string | undefined;
}

/** One allocated device: an entry of a claim's `status.allocation.devices.results`. */
export interface DeviceResult {
  readonly request: string;
  readonly driver: string;
  readonly pool: string;
  readonly device: string;
  readonly adminAccess?: boolean | undefined;
  readonly tolerations?: readonly Toleration[] | undefined;
  /** The conditions that the driver must report as true before the pod is bound. */
  readonly bindingConditions?: readonly string[] | undefined;
  /** The conditions by which the driver reports that the device cannot be prepared. */
  readonly bindingFailureConditions?: readonly string[] | undefined;
  /** Identifies this allocation among several of one shared device. */
  readonly shareID?: string | undefined;
  /** What this allocation uses of a shared device's capacities, by name. */
  readonly consumedCapacity?: Texts | undefined;
}

/** The `status.allocation` of a claim. */
export interface DeviceAllocation {
  readonly devices: {
    readonly results: readonly DeviceResult[];
    readonly config?: readonly Configuration[] | undefined;
  };
  /** The nodes that can use the devices. Absent: all. */
  readonly nodeSelector?: Reach["nodeSelector"];
  readonly allocationTimestamp?: string | undefined;
}

/** An entry of a claim's `status.reservedFor`: an object, usually a pod, that may use it. */
export interface Consumer {
  readonly apiGroup?: string | undefined;
  readonly resource: string;
  readonly name: string;
  readonly uid: string;
}

/** What a driver reports about an allocated device. */
export interface DeviceStatus extends Pick<DeviceResult, "driver" | "pool" | "device"> {
  readonly conditions: readonly { readonly type: string; readonly status: string }[];
}

/** A ResourceClaim: what it asks for, and what it has been given. */
export interface DeviceClaim {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion?: string | undefined;
  /** The UID of its controlling owner. */
  readonly ownerUID?: string | undefined;
  readonly isTerminating: boolean;
  /** A scheduler has created it for the extended resource requests of its owner. */
  readonly isExtended: boolean;
  readonly finalizers: readonly string[];
  readonly spec: ClaimSpec;
  /** Its devices. Absent: it is not allocated. */
  readonly allocation?: DeviceAllocation | undefined;
  readonly reservedFor: readonly Consumer[];
  readonly devices: readonly DeviceStatus[];
}

/** The annotation of a claim that a scheduler has created for extended resource requests. */
export const extendedClaimKey = "resource.kubernetes.io/extended-resource-claim";

const text = z.string();
const toleration = z
  .object({ key: text, operator: text, value: text, effect: text, tolerationSeconds: z.number() })
  .partial();
const capacity = z.looseObject({ requests: z.record(text, quantity).optional() });
const exact = z.looseObject({
  deviceClassName: text,
  selectors,
  allocationMode: text.default("ExactCount"),
  count: z.int().min(1).default(1),
  adminAccess: z.boolean().optional(),
  tolerations: z.array(toleration).optional(),
  capacity: capacity.optional(),
});
const alternative = exact.extend({ name: text });
const request = z.looseObject({
  name: text,
  exactly: exact.optional(),
  firstAvailable: listOf(alternative),
});
const constraint = z.looseObject({
  requests: listOf(text),
  matchAttribute: text.optional(),
  distinctAttribute: text.optional(),
});
const devices = z.looseObject({
  requests: listOf(request),
  constraints: listOf(constraint),
  config: configurations,
});
const specSchema = z.object({ spec: z.object({ devices: devices.prefault({}) }) });

const deviceID = { driver: text, pool: text, device: text };
const result = z
  .object({
    adminAccess: z.boolean(),
    bindingConditions: z.array(text),
    bindingFailureConditions: z.array(text),
    shareID: text,
    consumedCapacity: z.record(text, quantity),
  })
  .partial()
  .extend({ request: text, ...deviceID });
const allocation = z.object({
  devices: z.object({ results: listOf(result) }).prefault({}),
  nodeSelector: nodeSelector.optional(),
  allocationTimestamp: text.optional(),
});
const stateSchema = z.object({
  metadata: z.object({ finalizers: listOf(text) }),
  status: z.object({
    allocation: allocation.optional(),
    reservedFor: listOf(
      z.object({ apiGroup: text.optional(), resource: text, name: text, uid: text.default("") }),
    ),
    devices: listOf(
      z.object({ ...deviceID, conditions: listOf(z.object({ type: text, status: text })) }),
    ),
  }),
});

/** Reads a ResourceClaim. Throws `InvalidObject`. */
export function readDeviceClaim(object: {
  readonly metadata?: ObjectMeta & { readonly finalizers?: unknown };
  readonly spec?: unknown;
  readonly status?: unknown;
}): DeviceClaim {
  const { metadata = {} } = object;
  const state = parseObject(stateSchema, {
    metadata: { finalizers: metadata.finalizers },
    status: object.status ?? {},
  });
  return {
    namespace: metadata.namespace ?? "",
    name: metadata.name ?? "",
    uid: metadata.uid ?? "",
    resourceVersion: metadata.resourceVersion,
    ownerUID: findController(metadata)?.uid,
    isTerminating: Boolean(metadata.deletionTimestamp),
    isExtended: findText(metadata.annotations, extendedClaimKey) === "true",
    finalizers: state.metadata.finalizers,
    spec: readClaimSpec(object.spec ?? {}),
    ...state.status,
  };
}

/**
 * Reads the `spec` of a claim. The result is cached, because all claims from one template have the
 * same spec. Throws `InvalidObject`.
 */
export const readClaimSpec: (spec: unknown) => ClaimSpec = memoize((spec) => {
  const read = parseObject(specSchema, { spec }).spec.devices;
  return {
    requests: read.requests.map(({ name, exactly, firstAvailable }) =>
      exactly
        ? [alternativeOf(name, exactly)]
        : firstAvailable.map((each) => alternativeOf(`${name}/${each.name}`, each)),
    ),
    constraints: read.constraints.map(({ requests, matchAttribute, distinctAttribute }) => ({
      requests,
      kind: matchAttribute === undefined ? "distinctAttribute" : "matchAttribute",
      attribute: matchAttribute ?? distinctAttribute ?? "",
    })),
    config: read.config,
    unsupported: findUnsupported(read),
  };
});

function alternativeOf(name: string, read: z.infer<typeof exact>): AlternativeSpec {
  const { deviceClassName, selectors, adminAccess, tolerations } = read;
  const count = read.allocationMode === "All" ? "all" : read.count;
  const capacity = read.capacity?.requests;
  return { name, deviceClassName, selectors, count, adminAccess, tolerations, capacity };
}

function findUnsupported(read: z.infer<typeof devices>): string | undefined {
  const all = read.requests.flatMap(({ exactly, firstAvailable }) => exactly ?? firstAvailable);
  const field = [
    findUnknownField(read, devices),
    ...read.requests.map((each) => findUnknownField(each, request)),
    ...read.constraints.map((each) => findUnknownField(each, constraint)),
    ...all.map((each) => findUnknownField(each, alternative)),
    ...all.map((each) => findUnknownField(each.capacity ?? {}, capacity)),
  ].find((each) => each !== undefined);
  if (field !== undefined) return `the field ${quote(field)}`;
  const mode = all.find(({ allocationMode }) => !/^(All|ExactCount)$/.test(allocationMode));
  if (mode !== undefined) return `the allocation mode ${quote(mode.allocationMode)}`;
  if (read.requests.some(({ exactly, firstAvailable }) => !exactly && firstAvailable.length === 0))
    return "a request without exactly or firstAvailable";
  return read.constraints.every((each) => each.matchAttribute ?? each.distinctAttribute)
    ? undefined
    : "a constraint without matchAttribute or distinctAttribute";
}

const template = z.object({ spec: z.object({ spec: z.looseObject({}).default({}) }) });

/** Returns the claim `spec` in a ResourceClaimTemplate, as raw JSON. Throws `InvalidObject`. */
export function readTemplate(object: object): object {
  return parseObject(template, object).spec.spec;
}
