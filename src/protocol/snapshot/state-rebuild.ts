import { TypeNames } from "../../core/model/resources/amounts.js";
import type { SchedulerState } from "../../core/model/state.js";
import { addMissingTimers } from "./add-missing-timers.js";
import { type Conflict, PartitionRebuild } from "./partition-rebuild.js";
import type { PartitionRow, RowKind, SnapshotRows } from "./rows.js";

/** Builds a state from its rows, each after its parent. */
export class StateRebuild {
  private head: SnapshotRows["snapshot"] | undefined;
  private readonly partitions: PartitionRebuild[] = [];
  private readonly sizes = new TypeNames();
  private rows = 0;
  private isOver = false;

  get hasHeader(): boolean {
    return this.head !== undefined;
  }

  /** Counts a row, and checks that its kind is allowed at this position. */
  expect(kind: RowKind): Conflict | undefined {
    const isFirst = this.rows === 0;
    this.rows += 1;
    if (this.isOver) return { path: "", message: "unexpected row after the end row" };
    if (isFirst === (kind === "snapshot")) return undefined;
    return { path: "", message: "a snapshot must begin with exactly one header row" };
  }

  begin(row: SnapshotRows["snapshot"]): undefined {
    this.head = row;
  }

  addPartition(row: PartitionRow): Conflict | undefined {
    const last = this.partition?.row.name;
    if (last !== undefined && last >= row.name) {
      return { path: "name", message: "partition names must be unique and ascending" };
    }
    this.partitions.push(new PartitionRebuild(row, this.sizes));
    return undefined;
  }

  /** The partition that the next rows belong to; undefined before the first. */
  get partition(): PartitionRebuild | undefined {
    return this.partitions.at(-1);
  }

  end({ lines }: SnapshotRows["end"]): Conflict | undefined {
    this.isOver = true;
    const before = this.rows - 1;
    if (lines === before) return undefined;
    return { path: "lines", message: `${lines} lines were written, and ${before} are here` };
  }

  /** The whole state; undefined where its end is missing. */
  done(): SchedulerState | undefined {
    if (this.head === undefined || !this.isOver) return undefined;
    const { now, sequence, profile, checksum } = this.head;
    const partitions = Object.freeze(
      this.partitions.map((partition) => addMissingTimers(partition.done(), { now, profile })),
    );
    return Object.freeze({ now, sequence, profile, checksum, partitions });
  }
}
