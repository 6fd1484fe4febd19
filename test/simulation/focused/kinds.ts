import { generateDefaults } from "../defaults/generate.js";
import { generateLong } from "../long/generate.js";
import type { Scenario } from "../scenario.js";
import { generateBacklogs } from "./backlogs.js";
import { generateBursts } from "./bursts.js";
import { generateConflicts } from "./conflicts.js";
import { generateCpuJobs } from "./cpu-jobs.js";
import { generateDeadlocks } from "./deadlocks.js";
import { generateKnownEnds } from "./known-ends.js";
import { generateLimitedUsers } from "./limited-users.js";
import { generateLoneDrivers } from "./lone-drivers.js";
import { generateNotices } from "./notices.js";
import { generateOutgrown } from "./outgrown.js";
import { generateOverdue } from "./overdue.js";
import { generateOvertaken } from "./overtaken.js";
import { generatePassed } from "./passed.js";
import { generatePostponed } from "./postponed.js";
import { generatePredicted } from "./predicted.js";
import { generateRepairs } from "./repairs.js";
import { generateReservedQuota } from "./reserved-quota.js";
import { generateSharedSweep } from "./shared-sweep.js";
import { generateSpark } from "./spark.js";
import { generateStreams } from "./streams.js";
import { generateSurplus } from "./surplus.js";
import { generateUnlimited } from "./unlimited.js";
import { generateVictims } from "./victims.js";

/** Generators of situations that ordinary seeds rarely reach, by their name in `--with`. */
export const focusedKinds: Record<string, (seed: number) => Scenario> = {
  backlogs: generateBacklogs,
  bursts: generateBursts,
  conflicts: generateConflicts,
  cpuJobs: generateCpuJobs,
  deadlocks: generateDeadlocks,
  defaults: generateDefaults,
  knownEnds: generateKnownEnds,
  limitedUsers: generateLimitedUsers,
  loneDrivers: generateLoneDrivers,
  notices: generateNotices,
  outgrown: generateOutgrown,
  overdue: generateOverdue,
  overtaken: generateOvertaken,
  passed: generatePassed,
  postponed: generatePostponed,
  predicted: generatePredicted,
  repairs: generateRepairs,
  reservedQuota: generateReservedQuota,
  saturated: (seed) => generateLong(seed, 24, ["saturated"]).scenario,
  sharedSweep: generateSharedSweep,
  spark: generateSpark,
  streams: generateStreams,
  surplus: generateSurplus,
  unlimited: generateUnlimited,
  victims: generateVictims,
};
