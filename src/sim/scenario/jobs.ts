import { optional } from "../../core/base/optional.js";
import { misfitOf, type Room } from "../fit.js";
import { atMostInAll, type Job, memberCount } from "../workload.js";
import type { Directory } from "./directory.js";
import { type Draw, drawer } from "./draw.js";
import { tooManyMembers } from "./excess.js";
import { groupsOf, largestOf, planner } from "./groups.js";
import { jobsBefore, type Link, readLinks } from "./links.js";
import { longest } from "./scalars.js";
import type { Scenario, ScenarioApplication } from "./schema.js";
import type { Fault } from "./text.js";

/** What the jobs of a scenario are made with, beside their entries. */
interface Surroundings {
  readonly names: Directory;
  /** That of the largest cluster that there will be. */
  readonly room: Room;
  readonly seed: number;
}

/** The jobs of a scenario, each entry as often as it says, or the first thing that is wrong. */
export function expandJobs(scenario: Scenario, around: Surroundings): Job[] | Fault {
  const { applications, defaults, users } = scenario;
  const links = readLinks(applications, around.names);
  if ("message" in links) return links;
  const jobs: Job[] = [];
  for (const [at, entry] of applications.entries()) {
    const whole = { ...defaults, ...entry };
    const made = findStranger(whole, users) ?? copiesOf(whole, links[at] ?? [], users, around);
    if ("message" in made) return { ...made, path: ["applications", at, ...made.path] };
    for (const job of made) jobs.push(job);
  }
  const members = jobs.reduce((sum, job) => sum + memberCount(job), 0);
  return members > atMostInAll.members ? tooManyMembers(members) : jobs;
}

/** A list of users is there to be complete: a slip of the pen would have no groups. */
function findStranger({ user }: ScenarioApplication, users: Scenario["users"]): Fault | undefined {
  if (user === undefined || users === undefined || Object.hasOwn(users, user)) return undefined;
  return { path: ["user"], message: `there is no ${user} among the users` };
}

function copiesOf(
  entry: ScenarioApplication,
  links: readonly Link[],
  users: Scenario["users"],
  { names, room, seed }: Surroundings,
): Job[] | Fault {
  const wanted = groupsOf(entry);
  if ("message" in wanted) return wanted;
  const misfit = misfitOf(entry.name, largestOf(wanted), room);
  if (misfit !== undefined) return { path: [], message: misfit };

  const ids = names.idsOf(entry);
  const nextGap = drawer(entry.every ?? atOnce, seed, entry.name, "every");
  const nextThought = drawer(entry.thinkTime ?? atOnce, seed, entry.name, "thinkTime");
  const nextGroups = planner(entry.name, wanted, seed);
  const common = commonOf(entry, users);
  const jobs: Job[] = [];
  let submitAt = entry.at ?? 0;
  for (const [index, id] of ids.entries()) {
    if (index > 0) submitAt += nextGap();
    if (submitAt > longest) {
      return { path: [], message: "is submitted for the last time after more than 10000 days" };
    }
    const thinkMs = nextThought();
    const before = jobsBefore(links, ids, index);
    const after = before.length === 0 ? undefined : { jobs: before, thinkMs };
    const groups = nextGroups();
    const gang = entry.gang ?? memberCount({ groups }) > 1;
    jobs.push({ id, submitAt, ...optional("after", after), gang, groups, ...common });
  }
  return jobs;
}

const atOnce: Draw = { min: 0, max: 0, shape: { kind: "even" } };

/** What all copies of an entry share. */
function commonOf(entry: ScenarioApplication, users: Scenario["users"]) {
  const { queue = "", user = "somebody", tags, priority, placeholderTimeout, style } = entry;
  const known = users !== undefined && Object.hasOwn(users, user) ? users[user] : undefined;
  return {
    queue,
    user,
    ...optional("userGroups", known?.groups),
    ...optional("tags", tags),
    ...optional("priority", priority),
    ...optional("sortKey", entry.sortKey),
    ...optional("runTimeLimitMs", entry.runTimeLimit),
    ...optional("topology", entry.topology),
    ...optional("disruption", entry.disruption),
    placeholderTimeoutMs: placeholderTimeout ?? null,
    style: style ?? "Hard",
  };
}
