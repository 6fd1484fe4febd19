import type {
  AlternativeSpec,
  ClaimSpec,
  ConstraintSpec,
  SelectorSpec,
} from "../objects/devices/read-device-claim.js";
import type { DeviceClass } from "../objects/devices/read-device-class.js";
import { quote } from "../objects/parsing/quote.js";
import type { Selector } from "./selector.js";

/** The most devices that the Kubernetes API allows in the allocation of one claim. */
export const maxDevicesPerClaim = 32;

/** An alternative of a request, with its class. */
export interface Alternative {
  readonly spec: AlternativeSpec;
  readonly deviceClass: DeviceClass;
  /** The selectors of its class, and then its own. */
  readonly selectors: readonly Selector[];
  /** The constraints of its claim that apply to it. */
  readonly constraints: readonly ConstraintSpec[];
}

/** A claim in the form that the allocator reads. */
export interface CompiledClaim {
  /** Claims with equal IDs can be allocated the same devices. */
  readonly id: number;
  /** The alternatives of each request, the preferred one first. */
  readonly requests: readonly (readonly Alternative[])[];
  /** How often a search for it has reached the step limit since `renewSearchBudgets`. */
  longSearches: number;
}

/** Resolves the classes and selectors of a claim, or returns what is wrong with it. */
export function compileClaim(
  id: number,
  spec: ClaimSpec,
  classes: ReadonlyMap<string, DeviceClass>,
  compile: (selector: SelectorSpec) => Selector,
): CompiledClaim | string {
  if (spec.unsupported !== undefined) return `${spec.unsupported} is not supported`;
  const requests: Alternative[][] = [];
  for (const specs of spec.requests) {
    const alternatives: Alternative[] = [];
    for (const own of specs) {
      const subject = `request ${quote(own.name)}`;
      const deviceClass = classes.get(own.deviceClassName);
      if (deviceClass === undefined)
        return `${subject}: DeviceClass ${quote(own.deviceClassName)} does not exist`;
      const selectors = [...deviceClass.selectors, ...own.selectors].map(compile);
      const fault = selectors.find((selector) => selector.fault)?.fault;
      if (fault !== undefined) return `${subject}: selector error: ${fault}`;
      const constraints = spec.constraints.filter((each) => appliesTo(each.requests, own.name));
      alternatives.push({ spec: own, deviceClass, selectors, constraints });
    }
    requests.push(alternatives);
  }
  const fewest = spec.requests.reduce((sum, all) => sum + Math.min(...all.map(fewestOf)), 0);
  if (fewest > maxDevicesPerClaim) return `it needs more than ${maxDevicesPerClaim} devices`;
  return { id, requests, longSearches: 0 };
}

/** The fewest devices that an alternative can get. */
export function fewestOf({ count }: AlternativeSpec): number {
  return count === "all" ? 1 : count;
}

/** Whether a list of request names, empty for all, covers `request` or `request/alternative`. */
export function appliesTo(names: readonly string[], alternative: string): boolean {
  return (
    names.length === 0 ||
    names.some((name) => alternative === name || alternative.startsWith(`${name}/`))
  );
}
