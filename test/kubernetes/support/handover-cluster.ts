import { readHistory } from "../../../src/kubernetes/objects/read-history.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { saveQueues } from "../../../src/kubernetes/reconcile/queues-in-force.js";
import { listTurns } from "../../../src/kubernetes/reconcile/turns.js";
import { configureRequest } from "../../../src/protocol/config/index.js";
import { ObjectCluster } from "./object-cluster.js";
import { nodes } from "./objects.js";

/** Eight nodes, whose leaders pass their history on. A file of null is missing. */
export class HandoverCluster extends ObjectCluster {
  constructor(file: string, ...objects) {
    super([...nodes("a1 a2 a3 a4 a5 a6 a7 a8"), ...objects], {}, file);
    this.file = file;
  }

  edit(file: string | null): this {
    this.file = file;
    return this.tell({ kind: "queues", request: file && configureRequest(file) });
  }

  /** The history as the leader would store it now. */
  private save() {
    const { book, state } = this.shim;
    const saved = { ...historyOf(state), turns: listTurns(book), queues: saveQueues(book, state) };
    return readHistory(JSON.parse(JSON.stringify({ format: 1, ...saved })));
  }

  /** @param file  as it is when the new leader starts */
  changeLeader(file = this.file): this {
    const history = this.save();
    return this.unseen(() => this.restart(history).edit(file)).wait(0);
  }

  /** The leaf of each application, by id. */
  get leaves(): Record<string, string> {
    const rows = [...this.shim.book.partition.applications.rows()];
    return Object.fromEntries(rows.map(({ id, submission }) => [id, submission.queue]));
  }

  protected override execute(action): void {
    if (action.kind !== "report") super.execute(action);
  }
}
