// A LeaderWorkerSet may create the workers of a group only after their leader has started. Neither
// the leader nor its PodGroup shows their claims, so they are read from the set itself.

import { plus, type Resources } from "../../../core/model/resources/resources.js";
import type { CompiledClaim } from "../../devices/compile-claim.js";
import { operatorKeys } from "../../objects/declarations/operators.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import type { DeviceCache } from "./device-cache.js";

/** The claims that each worker of a group will have. */
export interface WorkerClaims {
  readonly claims: readonly { readonly subject: string; readonly compiled: CompiledClaim }[];
  /** The counts of their devices. */
  readonly counts: Resources;
  /** Why a claim is left out, for each that is. */
  readonly faults: readonly string[];
}

/** The `namespace/name` of the LeaderWorkerSet in which a pod is a leader; undefined: none. */
export function leaderWorkerSetOf({ namespace, labels }: PodFacts): string | undefined {
  const name = labels[operatorKeys.lwsName];
  return name && labels[operatorKeys.lwsIndex] === "0" ? `${namespace}/${name}` : undefined;
}

/** Finds the claims of a pod's workers; undefined unless it leads a known LeaderWorkerSet. */
export function findWorkerClaims(
  { workerTemplates, templates, inventory: { classes } }: DeviceCache,
  leader: PodFacts,
): WorkerClaims | undefined {
  const names = workerTemplates.get(leaderWorkerSetOf(leader) ?? "");
  if (names === undefined) return undefined;
  const faults: string[] = [];
  const claims = names.flatMap((name) => {
    const spec = templates.get(`${leader.namespace}/${name}`);
    const subject = `ResourceClaimTemplate ${quote(name)} of its workers`;
    const compiled = spec ? classes.compile(spec) : "it does not exist";
    if (spec && typeof compiled !== "string") return { subject, spec, compiled };
    faults.push(`${subject}: ${compiled}`);
    return [];
  });
  const requests = claims.flatMap(({ spec }) => spec.requests);
  return {
    claims,
    faults,
    counts: requests.map((each) => classes.leastFor(each)).reduce(plus, {}),
  };
}

/** Whether a pod is a leader whose workers are known to have claims. */
export function leadsClaimants(devices: DeviceCache, pod: PodFacts): boolean {
  return Boolean(findWorkerClaims(devices, pod)?.claims.length);
}
