import { ObjectCluster } from "./object-cluster.js";
import {
  annotated,
  inKai,
  inPodGroup,
  inVolcano,
  kaiGroup,
  labelled,
  node,
  object,
  podGroup,
  pods,
  queueFile,
  rack,
  volcanoGroup,
  zone,
} from "./objects.js";

export const queues = `${queueFile}    topologylevels: [${zone}, ${rack}]`;
/** `ax1` is a node in rack x of zone a. */
export const nodes = (names) =>
  names.split(" ").map((name) => node(name, labelled({ [rack]: name[1] })));
export const clusterOf = (names, objects) =>
  new ObjectCluster([...nodes(names), ...objects], {}, queues).wait(3000);

/** A group is `{ name, level?, size }` or `{ name, level?, minimum?, children }`. */
export const flatten = (group, parent?) => [
  { ...group, parent },
  ...(group.children ?? []).flatMap((child) => flatten(child, group.name)),
];

export const kai = {
  member: (name) => [inKai, labelled({ "kai.scheduler/subgroup-name": name })],
  declare(root) {
    const [{ name: _, ...spec }, ...subGroups] = flatten(root).map(
      ({ name, parent, size, minimum, level }) => ({
        name,
        parent,
        minMember: size,
        minSubGroup: minimum,
        topologyConstraint: { requiredTopologyLevel: level },
      }),
    );
    return [kaiGroup({ ...spec, subGroups })];
  },
};

export const native = {
  member: (name) => [inPodGroup(name)],
  declare: (root) =>
    flatten({ ...root, name: "train" }).map(
      ({ name, parent, size, children, minimum = children?.length, level }) => {
        const spec = {
          parentCompositePodGroupName: parent,
          schedulingConstraints: level && { topology: [{ key: level }] },
        };
        const schedulingPolicy = { gang: { minGroupCount: minimum } };
        return children
          ? object("scheduling.k8s.io/v1alpha3", "CompositePodGroup", name, {
              spec: { ...spec, schedulingPolicy },
            })
          : podGroup(name, size, spec, "v1beta1");
      },
    ),
};

const tier = (level) => level && { highestTierName: level };
export const volcano = {
  member: (part) => [
    inVolcano,
    labelled({ part }),
    annotated({ "volcano.sh/task-spec": "worker" }),
  ],
  declare: ({ children, minimum = children.length, level, spec }) => [
    volcanoGroup({
      ...spec,
      networkTopology: tier(level),
      subGroupPolicy: [
        {
          name: "worker",
          subGroupSize: children[0].size,
          minSubGroups: minimum,
          matchLabelKeys: ["part"],
          networkTopology: tier(children[0].level),
        },
      ],
    }),
  ],
};

export const objectsOf = ({ declare, member }, root) => [
  ...declare(root),
  ...flatten(root).flatMap(({ name, size = 0 }) => pods(name, size, ...member(name))),
];
export const pairs = (names, level?) => [...names].map((name) => ({ name, size: 2, level }));
