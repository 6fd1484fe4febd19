import * as fc from "fast-check";
import { resources } from "../../src/testing/index.js";
import { living, pick, releaseOf } from "../reference/known.js";
import type { Run, World } from "../reference/run.js";
import { type Choose, ShimCommand } from "../reference/shim-command.js";
import { shimCommands, worldsOf } from "./commands.js";
import type { LivelyWorld } from "./lively-run.js";
import type { PlainApp, PlainMember } from "./plain-scheduler.js";

type Way = Pick<World, "profile" | "startGate">;

/** The YuniKorn profiles with every gate, and `batch` with its own. */
export const livelyWays: readonly Way[] = [
  ...(["classic", "modern"] as const).flatMap((profile) =>
    (["off", "quota", "fit"] as const).map((startGate) => ({ profile, startGate })),
  ),
  { profile: "batch", startGate: "fit" },
];

const counts = fc.constantFrom<LivelyWorld["maxApplications"]>(
  ...[{}, {}, {}, { root: 2 }, { "root.p": 1 }, { "root.p.a": 1, root: 3 }],
);

/** Small clusters as elsewhere; some leaves are StateAware, some queues let few run. */
export function livelyWorldsOf(way: Way): fc.Arbitrary<LivelyWorld> {
  return fc
    .record({
      world: worldsOf(way),
      stateAware: fc.subarray(["root.p.a", "root.c"]),
      // On these no node takes the largest members.
      smallNodes: fc.boolean(),
      maxApplications: counts,
      runsForMs: fc.constantFrom(0, 5000, 50_000, 2_000_000),
    })
    .map(({ world, stateAware, smallNodes, ...more }) => ({
      ...world,
      ...more,
      nodes: smallNodes ? world.nodes.map(() => resources("memory=2")) : world.nodes,
      queues: world.queues.map((line) => {
        const [path = "", ...words] = line.split(" ");
        return stateAware.includes(path) ? [path, "sort=stateaware", ...words].join(" ") : line;
      }),
    }));
}

/** A gang of which some placeholders stand and others are asked for; else any application. */
function gangInPieces(run: Run, index: number): PlainApp | undefined {
  const all = living(run);
  const inPieces = all.filter((app) => standing(app).length > 0 && askedFor(app).length > 0);
  return pick(inPieces.length > 0 ? inPieces : all, index);
}

const placeholdersOf = ({ members }: PlainApp): PlainMember[] =>
  [...members.values()].filter((member) => member.placeholder);
const standing = (app: PlainApp) => placeholdersOf(app).filter(({ node }) => node !== undefined);
const askedFor = (app: PlainApp) => placeholdersOf(app).filter(({ node }) => node === undefined);

const which = fc.nat({ max: 30 });

const losePlaceholder: fc.Arbitrary<Choose> = which.map((index) => (run) => {
  const app = gangInPieces(run, index);
  const lost = pick(app === undefined ? [] : standing(app), index);
  if (app === undefined || lost === undefined) return [];
  return [releaseOf(app.id, lost.key, "STOPPED_BY_RM")];
});

const withdrawPlaceholder: fc.Arbitrary<Choose> = which.map((index) => (run) => {
  const app = gangInPieces(run, index);
  const ask = pick(app === undefined ? [] : askedFor(app), index);
  if (app === undefined || ask === undefined) return [];
  const { id: applicationID } = app;
  const { key: allocationKey } = ask;
  return [{ kind: "releaseAsk", applicationID, allocationKey, terminationType: "STOPPED_BY_RM" }];
});

/** What shims do, and more often than elsewhere a gang falls to pieces while it is built. */
export const livelyCommands = [
  ...shimCommands,
  ...[losePlaceholder, losePlaceholder, withdrawPlaceholder].map((choose) =>
    choose.map((chosen) => new ShimCommand(chosen, 1000)),
  ),
];
