// The limits of the gang planner. A search that runs out of steps, or has too many shapes or
// cohorts, gives the pending reason `search-exhausted`. Reaching `maxShapeOrders` does not.

/** Up to this product of members and nodes, the budget is meant for an exhaustive search. */
export const smallProblem = 128;

/** The steps of the search on a small problem. */
export const exhaustiveBudget = 100_000;

/** With more shapes than this, only first fit is tried. */
export const maxShapes = 128;

/** How many orders the search tries for shapes that depend on each other by affinity. */
export const maxShapeOrders = 24;

/**
 * With more asks than this under a host predicate, those with equal task groups and tags are alike.
 */
export const maxDistinctAsks = 32;

/** More cohorts than this get their domains one by one, without backtracking. */
export const maxJointCohorts = 16;

/** The steps of the search over all assignments of cohorts to domains. */
export const jointBudget = 20_000;

/** At this size the cache of feasibility verdicts is emptied. No result depends on it. */
export const maxRememberedDemands = 1000;

/** A remainder of more members than this is planned as a sum. */
export const maxAssumedMembers = 4096;

/** The trials with which a subgang searches for groups that fit now. */
export const maxStartTrials = 5000;

/**
 * How many choices of groups a subgang tries for a reservation or for victims, where each trial is
 * a search of its own.
 */
export const maxCostlyTrials = 64;

/** Under pod affinity, so many whole choices are tried after the search has failed. */
export const maxAffinityChoices = 32;

/** So many jobs may reserve the same kind of node because windows close some to those ahead. */
export const maxHoldersAroundWindows = 4;
