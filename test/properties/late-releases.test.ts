// A shim behind a message queue: its releases arrive late, out of order and more than once.
import { describe, expect } from "vitest";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import {
  advance,
  checkInvariants,
  createState,
  listAllocations,
  type NewAllocation,
  type ProfileName,
  type ReleaseAllocation,
  type Request,
  type SchedulerState,
  type UpdateResponse,
} from "../../src/index.js";
import { picker } from "../kubernetes/support/random.js";
import { testMany } from "../support/tiers.js";

const [nodes, ids, gpusPerNode] = [["n1", "n2"], ["dev-a", "dev-b", "prod-a"], 8];
const queues = [{ name: "dev" }, { name: "prod", guaranteed: { gpu: 8 } }];
const root = { name: "root", submitAcl: "*", queues };
const node = (name: string) => machineRequest({ name, capacity: { gpu: gpusPerNode } });
const job = (id: string) =>
  jobRequests({
    id,
    queue: `root.${id.split("-")[0]}`,
    members: 2,
    each: { gpu: 4 },
    gang: id === "dev-b",
  });

class QueuedShim {
  state: SchedulerState;
  /** The processes that really run, by `arrival`. */
  readonly running = new Map<number, NewAllocation>();
  readonly inFlight = new Set<ReleaseAllocation>();
  readonly delivered: ReleaseAllocation[] = [];

  constructor(profile: ProfileName) {
    this.state = createState({ config: { partitions: [{ name: "default", root }] }, profile });
    this.send([...nodes.map(node), ...ids.flatMap(job)]);
  }

  send(requests: readonly Request[], afterMs = 0): UpdateResponse {
    const { state, response } = advance(this.state, { requests }, this.state.now + afterMs);
    this.state = state;
    for (const effect of response.effects) {
      if (effect.kind === "newAllocation") this.running.set(effect.arrival, effect);
      if (effect.kind !== "releasedAllocations") continue;
      for (const { arrival, terminationType } of effect.releases)
        this.end(arrival, { terminationType });
    }
    return response;
  }

  end(arrival: number, how: Partial<ReleaseAllocation>): void {
    const effect = this.running.get(arrival);
    if (!this.running.delete(arrival)) return;
    const terminationType = "STOPPED_BY_RM";
    this.inFlight.add({ ...effect, kind: "releaseAllocation", terminationType, ...how });
  }

  /** Also asks again for the members that its job lacks. */
  deliver(release: ReleaseAllocation): void {
    this.inFlight.delete(release);
    this.delivered.push(release);
    this.send([release, ...job(release.applicationID)]);
  }
}

const endings: readonly Partial<ReleaseAllocation>[] = [
  { succeeded: true },
  { replacementExpected: true },
  { replacementExpected: false },
  { terminationType: "SCHEDULING_FAILED_ON_RM" },
];

function play(shim: QueuedShim, seed: number, afterStep: () => void): void {
  const pick = picker(`${seed}`);
  const deliver = () => shim.inFlight.size > 0 && shim.deliver(pick(...shim.inFlight));
  const end = () =>
    shim.running.size > 0 && shim.end(pick(...shim.running.keys()), pick(...endings));
  const wait = () => shim.send([], 31_000);
  const replaceNode = (nodeID = pick(...nodes)) =>
    shim.send([{ kind: "node", nodeID, action: "DECOMMISSION" }, node(nodeID)]);
  const resubmit = (applicationID = pick(...ids)) =>
    shim.send([{ kind: "removeApplication", applicationID }, ...job(applicationID)]);
  for (let step = 0; step < 80; step++) {
    pick(deliver, deliver, deliver, deliver, end, end, wait, wait, replaceNode, resubmit)();
    afterStep();
  }
  expect(shim.delivered.length).toBeGreaterThan(5);
  expect(checkInvariants(shim.state)).toEqual([]);
}

const seeds = Array.from({ length: Number(process.env["SEEDS"] ?? 20) }, (_, i) => i);

describe.each(["classic", "modern", "batch"] as const)("%s", (profile) => {
  testMany(seeds)("S-53 a repeated release is listed, and changes nothing: seed %i", (seed) => {
    const shim = new QueuedShim(profile);
    play(shim, seed, () => {
      const before = listAllocations(shim.state);
      const { effects, ignored } = shim.send(shim.delivered);
      expect(listAllocations(shim.state)).toEqual(before);
      expect(effects).toEqual([]);
      expect(ignored.map(({ request }) => request)).toEqual(shim.delivered);
    });
  });

  testMany(seeds)("late releases overfill no node, and leak nothing: seed %i", (seed) => {
    const shim = new QueuedShim(profile);
    play(shim, seed, () => {
      shim.send(shim.delivered.slice(-3));
      for (const name of nodes) {
        const local = [...shim.running.values()].filter(({ nodeID }) => nodeID === name);
        expect(4 * local.length).toBeLessThanOrEqual(gpusPerNode);
      }
    });
    for (const release of [...shim.inFlight]) shim.deliver(release);
    const allocated = listAllocations(shim.state)
      .map(({ arrival }) => arrival)
      .filter((arrival) => ![...shim.inFlight].some((release) => release.arrival === arrival));
    expect(new Set(allocated)).toEqual(new Set(shim.running.keys()));
  });
});
