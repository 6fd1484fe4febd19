import type { Pod } from "./book.js";

/** A port that a pod opens on its node. */
export interface HostPort {
  /** The number of the port on the node. */
  readonly hostPort: number;
  /** The protocol of the port. Default: TCP. */
  readonly protocol?: string | undefined;
  /** The address on which the port is opened. Default: all addresses of the node. */
  readonly hostIP?: string | undefined;
}

const allAddresses = "0.0.0.0";

/** Names the first wanted port that one of a node's pods already uses. */
export function refusePorts(wanted: readonly HostPort[], pods: readonly Pod[]): string | undefined {
  const taken = wanted.find((port) =>
    pods.some(({ hostPorts }) => hostPorts?.some((used) => conflicts(port, used))),
  );
  return taken && `host port ${taken.hostPort}/${protocolOf(taken)} is in use`;
}

function conflicts(a: HostPort, b: HostPort): boolean {
  if (a.hostPort !== b.hostPort || protocolOf(a) !== protocolOf(b)) return false;
  const addresses = [a.hostIP || allAddresses, b.hostIP || allAddresses];
  return addresses[0] === addresses[1] || addresses.includes(allAddresses);
}

function protocolOf({ protocol }: HostPort): string {
  return protocol || "TCP";
}
