import type { Node } from "../../core/model/node/node.js";
import { resourcesOf } from "../../core/model/resources/resources.js";
import { quote } from "../../query/render-amount.js";
import type { JobContext } from "../job/job-context.js";
import { release } from "../job/job-requests.js";
import type { Attempt } from "../job/member.js";
import { nodeRequest } from "./machines.js";

/** The node label that holds a machine's `DeviceMark`s as JSON. */
export const devicesLabel = "ganger/devices";

/** One of a machine's devices, numbered as in `member.devices`. */
export interface Device {
  /** Such as `"gpu"`. */
  readonly resource: string;
  readonly index: number;
}

/** In a `DeviceMark`, it stands for the machine itself. */
export const wholeMachine: Device = { resource: "", index: 0 };

/** A device that is kept from new members. */
export interface WithheldDevice extends Device {
  /**
   * `occupied`: a process outside the pool uses it. `quarantined`: jobs keep failing on it.
   * `suspect`: one sweep keeps failing on it, and other jobs can still have it.
   * `unavailable`: its driver has failed.
   */
  readonly cause: "occupied" | "quarantined" | "suspect" | "unavailable";
  /** Text for people; do not parse it. */
  readonly why: string;
  /** @internal `unavailable` is sent and stored as `occupied` with this, which ganger 0.7 can clear. */
  readonly lacksDriver?: true;
}

/** A device that is chosen last, if at all. Users see only the marks that have a `why`. */
export interface DeviceMark extends Omit<WithheldDevice, "why"> {
  readonly why?: string;
  /** The prefixes of `sweepTag` that do not get a `suspect` device. */
  readonly barred?: readonly string[];
}

/** The marks in a node's labels. */
export function marksOf(labels: Node["attributes"]): DeviceMark[] {
  return JSON.parse(labels[devicesLabel] ?? "[]");
}

/** Such as `gpu 2 of "m1"`. It is unique in the pool. */
export function deviceName(machine: string, { resource, index }: Device): string {
  return `${resource} ${index} of ${quote(machine)}`;
}

/** The devices of an attempt, by `deviceName`. */
export function devicesOf({ machine, devices }: Attempt): Map<string, Device> {
  const all = Object.entries(devices).flatMap(([resource, indexes]) =>
    indexes.map((index) => ({ resource, index })),
  );
  return new Map(all.map((device) => [deviceName(machine, device), device]));
}

/**
 * Keeps members off single devices. A foreign allocation takes each out of the free capacity, so the
 * machine keeps its size, and a label tells `chooseDevices` which one it is.
 */
export class WithheldDevices {
  /** By machine. It runs ahead of the labels. */
  private readonly marks = new Map<string, readonly DeviceMark[]>();

  constructor(private readonly context: Pick<JobContext, "outbox" | "partition" | "warn">) {}

  /** The `deviceName` of each that is withheld. */
  get names(): string[] {
    return [...this.marks.keys()].flatMap((machine) => [...this.on(machine).keys()]);
  }

  /** The withheld devices of a machine, by `deviceName`. */
  on(machine: string): Map<string, WithheldDevice> {
    const withheld = this.marks
      .get(machine)
      ?.flatMap(({ resource, index, cause, why, lacksDriver }): WithheldDevice[] =>
        why && resource
          ? [{ resource, index, cause: lacksDriver ? "unavailable" : cause, why }]
          : [],
      );
    return new Map(withheld?.map((device) => [deviceName(machine, device), device]));
  }

  /** The reason in the mark of the machine itself. */
  findSuspicion(machine: string): string | undefined {
    return this.marks.get(machine)?.find(({ resource }) => resource === wholeMachine.resource)?.why;
  }

  /** Whether the agent has reported one of the attempt's devices by now. */
  isOccupied({ machine, devices }: Attempt): boolean {
    return this.agentMarks(machine).some(({ resource, index }) =>
      devices[resource]?.includes(index),
    );
  }

  /** A machine's own labels, with its marks. */
  withLabel(
    machine: string,
    { [devicesLabel]: _old, ...labels }: Node["attributes"],
  ): Node["attributes"] {
    const marks = this.marks.get(machine);
    return marks ? { ...labels, [devicesLabel]: JSON.stringify(marks) } : labels;
  }

  /** Continues from the labels. A quarantine ends, as that of a machine does. */
  recover(): void {
    for (const { id, attributes } of this.context.partition()?.nodes.rows() ?? []) {
      if (devicesLabel in attributes) this.marks.set(id, marksOf(attributes));
      this.setSuspects(id, []);
    }
  }

  /** Replaces what the quarantine has marked on a machine. */
  setSuspects(machine: string, suspects: readonly DeviceMark[]): void {
    this.set(machine, [...suspects, ...this.agentMarks(machine)]);
  }

  /**
   * Replaces what a machine's agent has reported.
   *
   * @param labels  of a machine that joins in the same call
   */
  setOccupied(
    machine: string,
    occupied: readonly WithheldDevice[],
    labels?: Node["attributes"],
  ): void {
    const before = new Set(this.agentMarks(machine).map((device) => deviceName(machine, device)));
    for (const device of occupied) {
      const name = deviceName(machine, device);
      if (!before.delete(name)) this.context.warn(`${name} is withheld, because ${device.why}`);
    }
    for (const name of before) this.context.warn(`${name} is available again`);
    this.set(machine, [...this.quarantineMarks(machine), ...occupied], labels);
  }

  /** The machine was removed, with its label and foreign allocations. */
  forget(machine: string): void {
    this.marks.delete(machine);
  }

  private agentMarks(machine: string): DeviceMark[] {
    return this.marks.get(machine)?.filter(({ cause }) => cause === "occupied") ?? [];
  }

  private quarantineMarks(machine: string): DeviceMark[] {
    return this.marks.get(machine)?.filter(({ cause }) => cause !== "occupied") ?? [];
  }

  private set(
    nodeID: string,
    marks: readonly DeviceMark[],
    labels = this.context.partition()?.nodes.get(nodeID)?.attributes,
  ): void {
    if (!labels || JSON.stringify(marks) === JSON.stringify(this.marks.get(nodeID) ?? [])) return;
    const { outbox } = this.context;
    const listClosed = (): [string, Device][] =>
      [...this.on(nodeID)].filter(([, { cause }]) => cause !== "suspect");
    const before = new Map(listClosed());
    if (marks.length === 0) this.marks.delete(nodeID);
    else this.marks.set(nodeID, marks);
    outbox.send([{ ...nodeRequest(nodeID, "UPDATE"), attributes: this.withLabel(nodeID, labels) }]);
    const foreign = { applicationID: "", nodeID, allocationTags: { foreign: "static" } };
    for (const [allocationKey, { resource }] of listClosed()) {
      if (before.delete(allocationKey)) continue;
      const resourcePerAlloc = resourcesOf([[resource, 1]]);
      outbox.send([{ kind: "allocation", ...foreign, allocationKey, resourcePerAlloc }]);
    }
    outbox.send([...before.keys()].map((key) => release({ id: "" }, key)));
  }
}
