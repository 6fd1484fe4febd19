import type { Request } from "../../core/contract/input.js";
import type { Random } from "../../sim/random.js";
import { aGang, aNode, anApplication, anAsk, aPlaceholder } from "../builders.js";
import { remove } from "./scripts.js";

const members = 3;

/** Generates submissions, removals and node changes. */
export class Users {
  nodeIDs: readonly string[] = ["n1", "n2", "n3"];
  private submitted = 0;
  private living: string[] = [];
  /** Gangs that have requested only their placeholders so far. */
  private gathering: string[] = [];

  constructor(private readonly random: Random) {}

  nodes(): readonly Request[] {
    return this.nodeIDs.map(node);
  }

  replaceNode(): { readonly lost: string; readonly requests: readonly Request[] } {
    const [lost = "", ...others] = this.nodeIDs;
    const fresh = `n${Number(lost.slice(1)) + this.nodeIDs.length}`;
    this.nodeIDs = [...others, fresh];
    const gone = { kind: "node", nodeID: lost, action: "DECOMISSION" } as const;
    return { lost, requests: [gone, node(fresh)] };
  }

  next(): readonly Request[] {
    switch (this.random.within({ min: 0, max: 4 })) {
      case 0:
        return this.withdraw();
      case 1:
        return this.submit();
      case 2:
        return this.submitGang();
      default:
        return this.bringMembers();
    }
  }

  /** Removes all applications. */
  leave(): readonly Request[] {
    return this.living.splice(0).map(remove);
  }

  private withdraw(): readonly Request[] {
    const applicationID = this.living.shift();
    return applicationID === undefined ? [] : [remove(applicationID)];
  }

  private submit(): readonly Request[] {
    const id = this.newId("job");
    return [anApplication(id), anAsk(id, "a", "slots=1"), anAsk(id, "b", "slots=1")];
  }

  /** Submits a gang with only its placeholders. They time out if its members arrive too late. */
  private submitGang(): readonly Request[] {
    const id = this.newId("gang");
    this.gathering.push(id);
    const keys = Array.from({ length: members }, (_, i) => `holder-${i + 1}`);
    return [
      aGang(id, `slots=${members}`, { executionTimeoutMilliSeconds: 90_000 }),
      ...keys.map((key) => aPlaceholder(id, key, "slots=1", "workers")),
    ];
  }

  private bringMembers(): readonly Request[] {
    const id = this.gathering.pop();
    if (id === undefined) return this.submitGang();
    const keys = Array.from({ length: members }, (_, i) => `member-${i + 1}`);
    return keys.map((key) => anAsk(id, key, "slots=1", { taskGroupName: "workers" }));
  }

  private newId(kind: string): string {
    this.submitted += 1;
    const id = `${kind}-${this.submitted}`;
    this.living.push(id);
    return id;
  }
}

function node(id: string): Request {
  return aNode(id, "slots=4", { attributes: { rack: `r${Number(id.slice(1)) % 2}` } });
}
