// The pool *withholds* a single device, such as a GPU, from new members of jobs, while the rest of
// its machine works on. Each such device has a *mark*, from one of two sources:
//
// - The machine's agent reports devices that are `occupied` by a process outside the pool, or that
//   lack their driver.
// - The `Quarantine` marks devices on which jobs keep failing. A `suspect` device is closed only to
//   the failing sweep. A `quarantined` one is closed to all.
//
// The scheduler counts devices, and knows nothing of marks. So it is told in two ways. For example,
// if GPU 2 of a machine with 8 is occupied, the node gets a foreign allocation of 1 GPU, which
// leaves 7 free. The node also gets a label with its marks, from which the pool's `chooseDevices`
// learns that the missing GPU is number 2. A suspect device gets only the label, because other jobs
// may still use it.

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
  /** The name of the device's resource, such as `"gpu"`. */
  readonly resource: string;
  /** The device's number among those of its resource on the machine, from 0. */
  readonly index: number;
}

/** Stands for the machine itself in a `DeviceMark`, for failures of jobs that use no device. */
export const wholeMachine: Device = { resource: "", index: 0 };

/** A device that is kept from new members. */
export interface WithheldDevice extends Device {
  /**
   * `occupied`: a process outside the pool uses it. `quarantined`: jobs keep failing on it.
   * `suspect`: one sweep keeps failing on it, and other jobs can still have it.
   * `unavailable`: its driver has failed.
   */
  readonly cause: "occupied" | "quarantined" | "suspect" | "unavailable";
  /** Why the device is withheld. Text for people; do not parse it. */
  readonly why: string;
  /**
   * @internal Marks an `occupied` device as `unavailable`. That cause is sent and stored in this
   * form, which ganger 0.7 can clear too.
   */
  readonly lacksDriver?: true;
}

/**
 * The mark of a device that is chosen last, if at all. A mark without a `why` only makes the device
 * the last choice: it does not count as withheld, and users do not see it.
 */
export interface DeviceMark extends Omit<WithheldDevice, "why"> {
  readonly why?: string;
  /** The asks that do not get a `suspect` device, as prefixes of their `sweepTag`. */
  readonly barred?: readonly string[];
}

/** The marks in a node's labels. */
export function marksOf(labels: Node["attributes"]): DeviceMark[] {
  return JSON.parse(labels[devicesLabel] ?? "[]");
}

/** A name for a device that is unique in the pool, such as `gpu 2 of "m1"`. */
export function deviceName(machine: string, { resource, index }: Device): string {
  return `${resource} ${index} of ${quote(machine)}`;
}

/** Says why a device is withheld, as in "gpu 2 is quarantined: jobs keep failing on it". */
export function renderWithheld({ resource, index, cause, why }: WithheldDevice): string {
  return `${resource} ${index} is ${cause}: ${why}`;
}

/** The devices of an attempt, by `deviceName`. */
export function devicesOf({ machine, devices }: Attempt): Map<string, Device> {
  const all = Object.entries(devices).flatMap(([resource, indexes]) =>
    indexes.map((index) => ({ resource, index })),
  );
  return new Map(all.map((device) => [deviceName(machine, device), device]));
}

/**
 * The marks of all machines. It keeps the nodes' labels and foreign allocations in line with them.
 */
export class WithheldDevices {
  /** The marks by machine. The nodes' labels follow only with the next scheduler call. */
  private readonly marks = new Map<string, readonly DeviceMark[]>();

  constructor(private readonly context: Pick<JobContext, "outbox" | "partition" | "warn">) {}

  get machines(): Iterable<string> {
    return this.marks.keys();
  }

  get names(): string[] {
    return [...this.marks.keys()].flatMap((machine) => [...this.on(machine).keys()]);
  }

  /**
   * The withheld devices of a machine, by `deviceName`. It leaves out the marks without a `why`,
   * and that of the whole machine.
   */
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

  /** Why jobs are kept off the whole machine; undefined if they are not. */
  findSuspicion(machine: string): string | undefined {
    return this.marks.get(machine)?.find(({ resource }) => resource === wholeMachine.resource)?.why;
  }

  /** Whether the agent has reported one of the attempt's devices by now. */
  isOccupied({ machine, devices }: Attempt): boolean {
    return this.agentMarks(machine).some(({ resource, index }) =>
      devices[resource]?.includes(index),
    );
  }

  withLabel(
    machine: string,
    { [devicesLabel]: _old, ...labels }: Node["attributes"],
  ): Node["attributes"] {
    const marks = this.marks.get(machine);
    return marks ? { ...labels, [devicesLabel]: JSON.stringify(marks) } : labels;
  }

  /**
   * Reads the marks from the nodes' labels after a restart of the pool. Only those of the agents
   * stay, because a restart ends every quarantine and suspicion.
   */
  recover(): void {
    for (const { id, attributes } of this.context.partition()?.nodes.rows() ?? []) {
      if (devicesLabel in attributes) this.marks.set(id, marksOf(attributes));
      this.setSuspects(id, []);
    }
  }

  setSuspects(machine: string, suspects: readonly DeviceMark[]): void {
    this.set(machine, [...suspects, ...this.agentMarks(machine)]);
  }

  /**
   * Replaces what a machine's agent has reported, and warns of each change.
   *
   * @param labels  the labels of a machine that joins in the same call, and so has no node yet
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

  /** Drops the marks of a removed machine. Its label and foreign allocations go with its node. */
  forget(machine: string): void {
    this.marks.delete(machine);
  }

  /** The marks from the agent. All have the cause `occupied`, also those for a missing driver. */
  private agentMarks(machine: string): DeviceMark[] {
    return this.marks.get(machine)?.filter(({ cause }) => cause === "occupied") ?? [];
  }

  private quarantineMarks(machine: string): DeviceMark[] {
    return this.marks.get(machine)?.filter(({ cause }) => cause !== "occupied") ?? [];
  }

  /**
   * Replaces all marks of a machine, and updates its label and its foreign allocations. Does
   * nothing if the machine has no node, or if the marks are unchanged.
   */
  private set(
    nodeID: string,
    marks: readonly DeviceMark[],
    labels = this.context.partition()?.nodes.get(nodeID)?.attributes,
  ): void {
    if (!labels || JSON.stringify(marks) === JSON.stringify(this.marks.get(nodeID) ?? [])) return;
    const { outbox } = this.context;
    // Each device that is closed to all jobs has one foreign allocation, with its name as the key.
    const listClosed = (): [string, Device][] =>
      [...this.on(nodeID)].filter(([, { cause }]) => cause !== "suspect");
    const before = new Map(listClosed());
    if (marks.length === 0) this.marks.delete(nodeID);
    else this.marks.set(nodeID, marks);
    outbox.send([{ ...nodeRequest(nodeID, "UPDATE"), attributes: this.withLabel(nodeID, labels) }]);
    // A foreign allocation has no application id.
    const foreign = { applicationID: "", nodeID, allocationTags: { foreign: "static" } };
    for (const [allocationKey, { resource }] of listClosed()) {
      // A device that was closed before has its foreign allocation already.
      if (before.delete(allocationKey)) continue;
      const resourcePerAlloc = resourcesOf([[resource, 1]]);
      outbox.send([{ kind: "allocation", ...foreign, allocationKey, resourcePerAlloc }]);
    }
    outbox.send([...before.keys()].map((key) => release({ id: "" }, key)));
  }
}
