// Answers why the asks of some leaves are pending. Unlike `obstacles`, it lets a shim work through
// a large backlog a few leaves at a time, and repeats no search for victims.

import type { HostCallbacks } from "../core/contract/host.js";
import type { SchedulerState } from "../core/model/state.js";
import { type HeldNote, heldPlaceFinder } from "./held-place-finder.js";
import { lookInto } from "./look-into.js";
import { obstaclesIn, type WaitingAsk } from "./obstacles.js";

/**
 * The pending reason of each ask in some leaves of the first partition. If a held place keeps an
 * ask from starting, `heldPlaceNote` describes it.
 *
 * @param paths  the full paths of the leaves; one that no longer exists is skipped
 * @param host  the same callbacks as for `advance`
 */
export function leafObstacles(
  state: SchedulerState,
  paths: readonly string[],
  host: HostCallbacks,
): readonly { readonly ask: WaitingAsk; readonly heldPlaceNote: HeldNote | undefined }[] {
  return lookInto(state, host, (view) =>
    paths.flatMap((path) => {
      const [partition] = view.partitions;
      const leaf = partition?.queues.get(path);
      if (partition === undefined || leaf === undefined) return [];
      const findPlace = heldPlaceFinder(view);
      const asks = obstaclesIn(view, partition, leaf, { explainsVictims: false });
      return asks.map((ask) => ({ ask, heldPlaceNote: findPlace(ask) }));
    }),
  );
}
