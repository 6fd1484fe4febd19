import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Allocation } from "../../src/core/model/application/allocation.js";
import type { Application } from "../../src/core/model/application/application.js";
import { type Ask, awaitsReplacement } from "../../src/core/model/application/ask.js";
import type { Partition } from "../../src/core/model/partition/partition.js";
import { isIdleState } from "../../src/core/model/profile/life-cycle.js";
import type { Choices } from "../../src/core/model/profile/profile.js";
import { fits, isZero } from "../../src/core/model/resources/resources.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { timerKey } from "../../src/core/model/timer/timer.js";

/** L-10: placeholders that no timer will end, and whose release nobody has asked for. */
export function standsForEver({ partitions }: SchedulerState): string[] {
  return partitions.flatMap((partition) =>
    [...partition.applications.rows()]
      .filter((app) => !hasEnd(partition, app))
      .flatMap((app) => freePlaceholders(app).map(({ key }) => `L-10 ${app.id} ${key} has no end`)),
  );
}

/**
 * L-18, G-30: asks that could take over a placeholder of their own gang, and wait. A partition
 * without any capacity is left alone, and time-outs end its placeholders (C-07).
 */
export function missedTakeovers(state: SchedulerState, host: HostCallbacks): string[] {
  const { choices } = state.profile;
  const working = state.partitions.filter(({ total }) => !isZero(total));
  return working.flatMap((partition) =>
    [...partition.applications.rows()]
      .filter((app) => !waitsForPlaceholders(app, choices))
      .flatMap((app) =>
        pendingIn(app).flatMap((ask) =>
          freePlaceholders(app)
            .filter((placeholder) => isFor(placeholder, ask))
            .filter(({ nodeID }) => accepts(partition, nodeID, ask, choices, host))
            .map(({ key }) => `L-18 ${app.id} ${ask.key} could take over ${key}`),
        ),
      ),
  );
}

/** In an idle application the end of its waiting time takes the placeholders along. */
function hasEnd({ timers }: Partition, { id, state }: Application): boolean {
  const idle = isIdleState(state) && timers.has(timerKey("state", id));
  return idle || timers.has(timerKey("placeholder", id));
}

function freePlaceholders({ allocations }: Application): Allocation[] {
  return [...allocations.rows()].filter((one) => one.shape.placeholder && one.released === null);
}

function pendingIn({ asks }: Application): Ask[] {
  return [...asks.rows()].filter((ask) => !awaitsReplacement(ask));
}

/** G-21: while placeholders of an Accepted gang are asked for, its members wait. */
function waitsForPlaceholders(app: Application, choices: Choices): boolean {
  const isBuilding = app.state === "Accepted" && !isZero(app.submission.placeholderAsk);
  const isAsked = pendingIn(app).some(({ shape }) => shape.placeholder);
  return choices.realAsksWaitForPlaceholders && isBuilding && isAsked;
}

function isFor(placeholder: Allocation, { shape, resources }: Ask): boolean {
  const isMember = !shape.placeholder && shape.taskGroupName === placeholder.shape.taskGroupName;
  return isMember && fits(placeholder.resources, resources);
}

/** Where the node is chosen at the confirmation, nobody is asked before. */
function accepts(
  { nodes }: Partition,
  nodeID: string,
  ask: Ask,
  { takeoverNode }: Choices,
  { predicate }: HostCallbacks,
): boolean {
  const node = nodes.get(nodeID);
  if (takeoverNode === "at-confirmation" || predicate === undefined) return true;
  const asked = { ...ask.shape, resources: ask.resources };
  return node !== undefined && predicate(asked, node, false) === true;
}
