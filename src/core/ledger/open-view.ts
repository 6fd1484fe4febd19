import type { SchedulerEvent } from "../contract/event.js";
import type { HostCallbacks } from "../contract/host.js";
import type { Index, PartitionEntry } from "../index/entries.js";
import { askHostAgain } from "../index/file-application.js";
import { takeIndex } from "../index/index-cache.js";
import { profileTable } from "../model/profile/profiles.js";
import { noResources } from "../model/resources/resources.js";
import type { SchedulerState } from "../model/state.js";
import { buildIndex } from "./build-index.js";
import type { View } from "./view.js";

/**
 * Opens the one view of a call: the index of the state, and nothing said yet.
 *
 * @param wantsEvents  whether what happens is to be taken down
 */
export function openView(state: SchedulerState, host: HostCallbacks, wantsEvents = false): View {
  const index = openIndex(state, host);
  for (const partition of index.partitions) {
    partition.sites = null;
    // What the host refused in the last call it may accept in this one.
    askHostAgain(partition);
    partition.waiting.forReservation.open(0);
  }
  const view: View = {
    index,
    names: index.names,
    partitions: index.partitions,
    profile: state.profile,
    table: profileTable(state.profile),
    host,
    state,
    now: state.now,
    sequence: state.sequence,
    evicted: 0,
    effects: [],
    ignored: [],
    events: wantsEvents ? [] : null,
    lookout: null,
  };
  listen(view);
  return view;
}

/** Goes on with the index of another state, built anew; what was said stays. */
export function reopen(view: View, state: SchedulerState): void {
  view.state = state;
  view.index = buildIndex(state);
  view.index.conditionsOf = view.host.conditionsOf;
  view.names = view.index.names;
  view.partitions = view.index.partitions;
  listen(view);
}

/** Has every partition say what happens there, or nothing. */
function listen(view: View): void {
  for (const partition of view.partitions) {
    partition.note = view.events === null ? null : noteIn(view, view.events, partition.name);
  }
}

function noteIn(
  view: View,
  events: SchedulerEvent[],
  partitionName: string,
): PartitionEntry["note"] {
  const none = { referenceID: "", message: "", resources: noResources };
  return (event) => {
    events.push(Object.freeze({ partitionName, at: view.now, ...none, ...event }));
  };
}

function openIndex(state: SchedulerState, { conditionsOf }: HostCallbacks): Index {
  const known = takeIndex(state);
  const index = known === undefined || isStale(known, conditionsOf) ? buildIndex(state) : known;
  index.conditionsOf = conditionsOf ?? index.conditionsOf;
  return index;
}

/** One whose asks are sorted by what another host said is of no use. */
function isStale(
  { conditionsOf: known }: Index,
  conditionsOf: HostCallbacks["conditionsOf"],
): boolean {
  return known !== undefined && conditionsOf !== undefined && known !== conditionsOf;
}
