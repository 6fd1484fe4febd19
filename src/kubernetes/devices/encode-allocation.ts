import type { NodeSelectorTerm } from "../../constraints/constraints.js";
import { hashOf } from "../../core/base/hash.js";
import type { Millis } from "../../core/base/time.js";
import type {
  ClaimSpec,
  Configuration,
  DeviceAllocation,
  DeviceResult,
} from "../objects/devices/read-device-claim.js";
import { unitsPerWhole } from "../objects/parsing/read-quantity.js";
import type { Choice } from "./allocate.js";
import { appliesTo } from "./compile-claim.js";
import type { Device } from "./pool.js";

/** The claim that choices were made for, and where and when. */
export interface Occasion {
  /** The claim's `namespace/name`, from which the IDs of its shares are derived. */
  readonly key: string;
  readonly spec: ClaimSpec;
  readonly nodeName: string;
  readonly now: Millis;
}

/** The `status.allocation` of a claim with these devices. */
export function encodeAllocation(choices: readonly Choice[], occasion: Occasion): DeviceAllocation {
  const { key, spec, nodeName, now } = occasion;
  return {
    devices: {
      results: choices.map((choice, i) => encodeResult(choice, `${key} ${now} ${i}`)),
      config: configOf(choices, spec),
    },
    nodeSelector: nodeSelectorOf(choices, nodeName),
    allocationTimestamp: new Date(now).toISOString().replace(/\.\d+Z$/, "Z"),
  };
}

function encodeResult(
  { alternative: { spec }, device, share }: Choice,
  seed: string,
): DeviceResult {
  const { name, bindingConditions, bindingFailureConditions } = device.facts;
  return {
    request: spec.name,
    driver: device.driver,
    pool: device.pool,
    device: name,
    ...(spec.adminAccess && { adminAccess: true }),
    ...(spec.tolerations && { tolerations: spec.tolerations }),
    ...(bindingConditions && { bindingConditions, bindingFailureConditions }),
    ...(share !== "whole" && {
      shareID: uuidOf(seed),
      consumedCapacity: Object.fromEntries([...share].map(([key, n]) => [key, renderAmount(n)])),
    }),
  };
}

function renderAmount(amount: bigint): string {
  return amount % unitsPerWhole === 0n ? `${amount / unitsPerWhole}` : `${amount}n`;
}

/** Derives a UUID from a seed. A random one would let equal changes give different actions. */
function uuidOf(seed: string): string {
  const words = [0, 1, 2, 3].map((i) => hashOf(`${i} ${seed} ${i}`) >>> 0);
  const hex = words.map((word) => word.toString(16).padStart(8, "0")).join("");
  return hex.replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-8$3-8$4-");
}

/**
 * Lists the configuration for the chosen requests. That of the classes comes first, because a
 * driver lets later entries override earlier ones.
 */
function configOf(choices: readonly Choice[], spec: ClaimSpec): readonly Configuration[] {
  const chosen = [...new Set(choices.map(({ alternative }) => alternative))];
  const ofClasses = [...new Set(chosen.map(({ deviceClass }) => deviceClass))].flatMap((own) => {
    const requests = chosen.filter((each) => each.deviceClass === own).map(({ spec }) => spec.name);
    return own.config.map((entry) => ({ ...entry, source: "FromClass", requests }));
  });
  const ofClaim = spec.config
    .filter(({ requests = [] }) => chosen.some((each) => appliesTo(requests, each.spec.name)))
    .map((entry) => ({ ...entry, source: "FromClaim" }));
  return [...ofClasses, ...ofClaim];
}

/** The nodes that can use all of these devices; undefined: every node. */
export function nodeSelectorOf(
  choices: readonly Choice[],
  nodeName: string,
): DeviceAllocation["nodeSelector"] {
  if (choices.some(({ device }) => isTiedToNode(device))) {
    const matchFields = [{ key: "metadata.name", operator: "In", values: [nodeName] }];
    return { nodeSelectorTerms: [{ matchFields }] };
  }
  const reaches = new Set(choices.map(({ device }) => device.reach));
  const terms = [...reaches].flatMap(({ nodeSelector }) => nodeSelector?.nodeSelectorTerms ?? []);
  if (terms.length === 0) return undefined;
  const term: NodeSelectorTerm = {
    matchExpressions: terms.flatMap(({ matchExpressions }) => matchExpressions ?? []),
    matchFields: terms.flatMap(({ matchFields }) => matchFields ?? []),
  };
  return { nodeSelectorTerms: [term] };
}

/**
 * Whether an allocation of a device must name its node. That includes a selector with several
 * terms, which the API does not allow, and which could not be joined with those of other slices.
 */
function isTiedToNode({ reach, facts }: Device): boolean {
  const terms = reach.nodeSelector?.nodeSelectorTerms.length ?? 0;
  return Boolean(reach.nodeName || facts.bindsToNode) || terms > 1;
}
