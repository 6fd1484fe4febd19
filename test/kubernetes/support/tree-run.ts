import { flatten, kai, native, nodes, queues, volcano } from "./group-trees.js";
import { ObjectCluster } from "./object-cluster.js";
import { annotated, inQueue, merge, pod, rack, zone } from "./objects.js";
import { picker } from "./random.js";

const racks = ["ax", "ay", "bx", "by"];
const domainOf = (level, nodeName) => nodeName.slice(0, { [zone]: 1, [rack]: 2 }[level] ?? 0);
const leavesOf = (group) => flatten(group).filter(({ children }) => !children);

/** A leaf has `size + surplus` pods of a node each, which may select a zone. */
function randomTree(pick, isFlat) {
  let count = 0;
  const shape = () => ({ size: pick(1, 2, 2, 3), level: pick("", "", rack, zone) || undefined });
  const common = isFlat && { ...shape(), size: 2 };
  const leaf = () => ({
    name: `g${count++}`,
    ...(common || shape()),
    surplus: pick(0, 0, 0, 1),
    only: pick("", "", "", "", "a", "b"),
  });
  const parent = (mayNest) => {
    const children = Array.from({ length: pick(2, 3) }, () =>
      mayNest && pick(true, false, false) ? parent(false) : leaf(),
    );
    return {
      name: `g${count++}`,
      level: pick("", zone) || undefined,
      minimum: pick(1, 2, children.length),
      children,
    };
  };
  return { ...parent(!isFlat), name: undefined };
}

/** By exhaustive search: whether the minimum of a group fits, and `rest` with what it leaves. */
function fits(group, free, within, rest = (_) => true) {
  const { children, minimum, size, only, level } = group;
  const domains = new Set(
    racks.filter((each) => each.startsWith(within)).map((each) => domainOf(level, each)),
  );
  return [...domains].some((own) => {
    const domain = own.length > within.length ? own : within;
    const usable = racks.filter((each) => each.startsWith(domain) && each.startsWith(only));
    const take = (count, from, left) => {
      if (count === 0) return rest(left);
      return (children ?? usable).some((each, i) => {
        if (i < from) return false;
        if (children) return fits(each, left, domain, (next) => take(count - 1, i + 1, next));
        return left.includes(each) && take(count - 1, i, left.toSpliced(left.indexOf(each), 1));
      });
    };
    return take(minimum ?? size, 0, free);
  });
}

/** Runs a random tree of groups through random events. Throws, with the history, on a violation. */
export function runTree(
  seed: number,
  { steps = 12, hasStuckVictims = false } = {},
): { readonly starts: number } {
  const pick = picker(`tree ${seed}`);
  const [formatName, format] = pick(...Object.entries({ kai, native, volcano }));
  const root = randomTree(pick, format === volcano);
  const [isWhole, quota] = [pick(false, false, true), pick(5, 99, 99)];
  const hasWholeLeaves = !isWhole && format === native && pick(false, true);
  const history = [JSON.stringify({ seed, formatName, isWhole, hasWholeLeaves, quota, root })];
  let [serial, starts] = [0, 0];
  const newNode = () => nodes(`${pick(...racks)}${serial++}`)[0];
  const cluster = new ObjectCluster(
    Array.from({ length: pick(3, 6, 9) }, newNode),
    {},
    queues.replace(": 8 }", `: ${8 * quota} }`),
  );
  const list = (prefix) =>
    [...cluster.objects].filter(([key]) => key.startsWith(prefix)).map(([, each]) => each);
  const podsOf = (group, phase?) =>
    leavesOf(group)
      .flatMap(({ name }) => list(`Pod/${name}-`))
      .filter(({ status }) => !phase || status?.phase === phase);
  const running = (group) =>
    podsOf(group, "Running").filter(({ metadata }) => !metadata.deletionTimestamp);
  const remove = (objects) =>
    cluster.delete(...objects.map(({ kind, metadata }) => `${kind}/${metadata.name}`));
  const hasMinimum = (group) =>
    group.children
      ? group.children.filter(hasMinimum).length >= group.minimum
      : running(group).length + podsOf(group, "Succeeded").length >= group.size;
  const check = (holds, problem, { name = "root" } = {}) => {
    if (!holds)
      throw new Error(
        [
          `${problem}: ${name}`,
          ...history,
          ...list("Pod/g").flatMap(({ metadata }) => {
            const reason = cluster.pending(metadata.name)?.sentence;
            return reason ? `${metadata.name}: ${reason}` : [];
          }),
        ].join("\n"),
      );
  };

  const step = (name, act) => {
    const before = new Set(running(root).map(({ metadata }) => metadata.name));
    const degraded = flatten(root).filter(
      (group) => running(group).length > 0 && !hasMinimum(group),
    );
    const isPreempting = list("Pod/urgent").some(({ spec }) => !spec.nodeName);
    const evictions = cluster.evicted.length;
    act();
    const victims = cluster.evicted.filter(
      (name, i, all) => i >= evictions && all.indexOf(name) === i,
    );
    const places = list("Pod/").map(
      ({ metadata, spec, status }) =>
        `${metadata.name}@${status?.phase === "Succeeded" ? "done" : (spec.nodeName ?? "")}`,
    );
    history.push(`${name}: ${places.sort().join(" ")}; evicted: ${victims}`);
    for (const group of flatten(root)) {
      const members = running(group);
      check(
        new Set(members.map(({ spec }) => domainOf(group.level, spec.nodeName))).size < 2,
        "split across domains",
        group,
      );
      if (members.length === 0 || members.some(({ metadata }) => before.has(metadata.name)))
        continue;
      starts++;
      check(
        hasMinimum(group) ||
          victims.length > 0 ||
          (group.children && podsOf(group, "Succeeded").length > 0),
        "partly started",
        group,
      );
    }
    check(podsOf(root, "Running").length <= quota, "over quota");
    const doomed = degraded
      .filter(({ children }) => isWhole || (hasWholeLeaves && !children))
      .flatMap(leavesOf);
    const preempted = victims
      .map((name) => name.split("-")[0])
      .filter((name) => !doomed.some((leaf) => leaf.name === name));
    if (preempted.length === 0) return;
    const count = hasWholeLeaves ? new Set(preempted).size : preempted.length;
    check(isPreempting && (isWhole || count <= (hasStuckVictims ? 3 : 1)), "needless eviction");
  };

  /** Replaces evicted and deleted pods one by one, as a controller does. */
  const replacePods = () => {
    const leaving = list("Pod/").filter(({ metadata }) => metadata.deletionTimestamp);
    if (leaving.length > 0) step("terminate", () => remove(leaving));
    for (const leaf of leavesOf(root)) {
      // Victims terminate only between steps, which are up to 4,000 seconds apart.
      const spec = {
        terminationGracePeriodSeconds: hasStuckVictims ? 30 : 5000,
        nodeSelector: leaf.only ? { [zone]: leaf.only } : {},
      };
      while (podsOf(leaf).length < leaf.size + leaf.surplus)
        step("create", () =>
          cluster.add(
            pod(
              `${leaf.name}-${serial++}`,
              ...format.member(leaf.name),
              { spec },
              inQueue("small"),
            ),
          ),
        );
    }
  };

  const checkProgress = (group, within) => {
    const used = list("Pod/")
      .filter(({ status }) => status?.phase === "Running")
      .map(({ spec }) => spec.nodeName);
    const free = list("Node/")
      .map(({ metadata }) => metadata.name)
      .filter((name) => !used.includes(name))
      .map((name) => name.slice(0, 2));
    const [member] = running(group);
    const isBehindReservation = () =>
      podsOf(root).some(({ metadata }) =>
        /reserv(ed|ation) for/.test(cluster.pending(metadata.name)?.sentence ?? ""),
      );
    if (member === undefined) {
      const headroom = quota - running(root).length;
      if (podsOf(group, "Succeeded").length === 0)
        check(
          !fits(group, free, within, (left) => free.length - left.length <= headroom) ||
            isBehindReservation(),
          `pending although it fits: ${free}`,
          group,
        );
      else if (hasMinimum(group))
        for (const child of group.children ?? [])
          checkProgress({ ...child, level: child.level ?? group.level }, within);
    } else if (!isWhole || hasMinimum(group)) {
      for (const child of group.children ?? [])
        checkProgress(child, domainOf(group.level, member.spec.nodeName) || within);
    }
  };

  const events = {
    addNode: () => cluster.add(newNode()),
    addNodes: () => cluster.add(newNode(), newNode()),
    loseNode: () => {
      const lost = list("Node/").length > 1 && pick(...list("Node/"));
      if (lost)
        remove([
          lost,
          ...list("Pod/").filter(
            ({ spec, status }) =>
              spec.nodeName === lost.metadata.name && status.phase === "Running",
          ),
        ]);
    },
    losePod: () => remove(running(pick(...leavesOf(root))).slice(0, 1)),
    loseGroup: () => remove(running(pick(...flatten(root)))),
    succeed: () => {
      const leaf = pick(...leavesOf(root));
      if (running(leaf).length === podsOf(leaf).length)
        cluster.add(
          ...running(leaf).map((each) => merge(each, { status: { phase: "Succeeded" } })),
        );
    },
    deny: () => {
      // The API server refuses the next bindings, all of a gang together.
      cluster.isDenied = ({ kind }) => kind === "bind";
      cluster.add(newNode()).isDenied = () => false;
    },
    restart: () => cluster.restart(),
    edit: () => cluster.add(...declare({ "ganger/run-time-limit-seconds": `${1e6 + serial++}` })),
    preempt: () =>
      list("Pod/urgent").length > 0
        ? remove(list("Pod/urgent"))
        : cluster.add(pod("urgent", inQueue("org.prod"))),
  };
  const declare = (more = {}) =>
    format
      .declare(root)
      .map((each) =>
        merge(
          each,
          annotated({ ...more, "ganger/disruption": isWhole ? "gang" : "member" }),
          hasWholeLeaves && each.kind === "PodGroup"
            ? { spec: { disruptionMode: { all: {} } } }
            : {},
        ),
      );

  cluster.add(...declare());
  replacePods();
  for (let i = 0; i < steps; i++) {
    step("wait", () => cluster.wait(pick(120_000, 4_000_000)));
    const isSettled = podsOf(root, "Running").length === running(root).length;
    if (
      isSettled &&
      flatten(root).every((group) => !isWhole || running(group).length === 0 || hasMinimum(group))
    )
      checkProgress(root, "");
    replacePods();
    step(...pick(...Object.entries(events)));
    replacePods();
  }
  return { starts };
}
