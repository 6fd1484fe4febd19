// The limits of the gang planner. A search that reaches one reports `search-exhausted`.

/** Up to this product of members and nodes, the budget is meant for an exhaustive search. */
export const smallProblem = 128;

/** The steps of the search on a small problem. */
export const exhaustiveBudget = 100_000;

/** With more shapes than this, only first fit is tried. */
export const maxShapes = 128;

/** Further orders of shapes that depend on each other are not tried. */
export const maxShapeOrders = 24;

/** Above this, asks under a host predicate are assumed to be alike if their tags are. */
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
