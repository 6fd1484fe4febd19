import { describe, expect, test } from "vitest";
import { checkInvariants } from "../../../src/index.js";
import { kai, native, nodes, objectsOf, pairs, queues, volcano } from "../support/group-trees.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inQueue, merge, pod } from "../support/objects.js";

const small = inQueue("small");

describe.each(Object.entries({ kai, native, volcano }))("a tree of %s subgroups", (_, format) => {
  test.each([
    [1, "maxapplications: 2"],
    [2, "maxapplications: 2"],
    [2, "limits: [{ limit: l, users: [nobody], maxapplications: 2 }]"],
  ])("with a minimum of %i takes one slot under %s", (minimum, limit) => {
    const file = queues.replace(/resources: \{ max.*/, `${limit} }`);
    const cluster = new ObjectCluster(nodes("ax1 ax2 ax3 ax4 ax5 ax6 ax7 ax8"), {}, file);
    const bound = () => {
      expect(checkInvariants(cluster.wait(60_000).shim.state)).toEqual([]);
      return [..."abcpqr"].filter((name) => cluster.nodesOf(name)).join("");
    };
    cluster.add(pod("a", small), pod("b", small));
    cluster.add(
      ...objectsOf(format, { minimum, children: pairs("pqr") }).map((each) => merge(each, small)),
    );
    expect(bound()).toBe("ab");
    cluster.delete("Pod/a");
    expect(bound()).toBe("bpqr");
    cluster.delete("Pod/b").restart().add(pod("a", small));
    expect(bound()).toBe("apqr");
    cluster.add(pod("c", small)).delete("Pod/p-0", "Pod/p-1", "Pod/q-0", "Pod/q-1");
    expect(bound()).toBe("ar");
    cluster.delete("Pod/r-0", "Pod/r-1");
    expect(bound()).toBe("ac");
  });
});
