import { type Resources, resourcesOf } from "../../../core/model/resources/resources.js";

/** The size of one of so many equal pods that request a total. */
export function shareOf(total: Resources, count: number): Resources {
  const each = Object.entries(total).map(
    ([type, amount]) => [type, Math.ceil(amount / count)] as const,
  );
  return resourcesOf(new Map([...each, ["pods", 1]]));
}
