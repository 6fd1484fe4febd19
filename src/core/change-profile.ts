import type { StartOptions } from "./create-state.js";
import { awaitAsks } from "./flow/application/await-start.js";
import { reconcileGangs } from "./flow/application/reconcile-gangs.js";
import type { ApplicationEntry } from "./index/entries.js";
import { makeClaim } from "./ledger/claims.js";
import { commit } from "./ledger/commit.js";
import { openView } from "./ledger/open-view.js";
import type { View } from "./ledger/view.js";
import { checkInvariants } from "./model/invariants.js";
import { defaultNodeSort, isDefaultNodeSort } from "./model/partition/default-node-sort.js";
import { defaultPartition, type Partition } from "./model/partition/partition.js";
import { capacityRequirement, deriveOptions } from "./model/profile/derived-options.js";
import type { Profile } from "./model/profile/profile.js";
import { resolveProfile } from "./model/profile/profiles.js";
import type { SchedulerState } from "./model/state.js";

/** The start options that make up a profile. `config` only tells which node sorts are set. */
export type ProfileSettings = Partial<Omit<StartOptions, "checksum">>;

/**
 * Applies settings to an existing state. Omitted settings keep their value, except that another
 * profile brings its own choices. Allocations stay, and running timers keep their due time.
 *
 * @returns `state` itself if nothing changes
 * @throws if a live application is in a state that the new profile does not have
 */
export function changeProfile(state: SchedulerState, settings: ProfileSettings): SchedulerState {
  const old = state.profile;
  const { profile: name = old.name } = settings;
  const profile = resolveProfile(name, {
    choices: { ...(name === old.name ? old.choices : {}), ...settings.choices },
    timing: { ...old.timing, ...settings.timing },
    caps: { ...old.caps, ...settings.caps },
    evictions: { ...old.evictions, ...settings.evictions },
  });
  const changes = listChanges(old, profile);
  if (changes.length === 0) return state;
  const needsBatch = ({ flavors, nodes }: Partition): boolean =>
    flavors !== undefined || [...nodes.rows()].some(({ windows }) => windows);
  if (!deriveOptions(profile.choices).managesCapacity && state.partitions.some(needsBatch))
    throw new Error(
      `cannot change ${changes.join(", ")}: flavors and windows need ${capacityRequirement}`,
    );
  const view = openView(withProfile(state, profile, settings), {});
  for (const { applications } of view.partitions) {
    for (const app of applications.values()) adapt(view, app, old);
  }
  for (const partition of view.partitions) {
    partition.reservations.invalidateAll();
    reconcileGangs(view, partition);
  }
  const next = commit(view);
  const [conflict] = checkInvariants(next);
  if (conflict === undefined) return next;
  throw new Error(
    `cannot change ${changes.join(", ")} until the stored applications have ended (${conflict})`,
  );
}

/** Gives the default node sort of the new profile to the partitions that had the old default. */
function withProfile(
  state: SchedulerState,
  profile: Profile,
  { config }: ProfileSettings,
): SchedulerState {
  const { choices } = state.profile;
  const nodeSort = defaultNodeSort(profile.choices);
  if (nodeSort === defaultNodeSort(choices)) return Object.freeze({ ...state, profile });
  const partitions = state.partitions.map((partition) => {
    const configured = config?.partitions.find(
      ({ name }) => (name || defaultPartition) === partition.name,
    );
    const isDefault =
      configured?.nodeSort === undefined && isDefaultNodeSort(partition.nodeSort, choices);
    return isDefault ? Object.freeze({ ...partition, nodeSort }) : partition;
  });
  // The same text may now mean another node sort, so the next reload must not be skipped.
  return Object.freeze({
    ...state,
    profile,
    checksum: null,
    partitions: Object.freeze(partitions),
  });
}

/**
 * Names the settings that differ, such as `timing.waiting`, or only the profile if that differs.
 */
function listChanges(old: Profile, next: Profile): string[] {
  if (old.name !== next.name) return [`profile from "${old.name}" to "${next.name}"`];
  return (["choices", "timing", "caps", "evictions"] as const).flatMap((part) => {
    const before = new Map<string, unknown>(Object.entries(old[part]));
    const changed = Object.entries(next[part]).filter(([key, value]) => before.get(key) !== value);
    return changed.map(([key]) => `${part}.${key}`);
  });
}

/** Updates the timers of the start gate and the placeholder replacements in progress. */
function adapt(view: View, app: ApplicationEntry, old: Profile): void {
  const { startGate, takeoverNode } = view.profile.choices;
  app.gangState?.markChanged();
  if (startGate !== old.choices.startGate || old.choices.gangDisruption) awaitAsks(view, app);
  if (takeoverNode === old.choices.takeoverNode) return;
  for (const { claim } of app.members.values()) {
    if (claim?.kind !== "replacement") continue;
    const node = takeoverNode === "before-release" ? (claim.releases[0]?.node ?? null) : null;
    makeClaim(view, { ...claim, node, counted: false }, claim.releases);
  }
}
