// Statuses of the API server that do not mean what they seem to.
import { expect, test } from "vitest";
import { ApiError, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const { run } = SimulatedCluster;

test.each(["fit", "quota"] as const)(
  "under the gate %s, placeholder pods are created again after a conflict on a quota",
  (startGate) =>
    run(
      4,
      async (cluster) => {
        let conflicts = 4;
        cluster.admit = (write) => {
          if (write === "placeholder" && conflicts-- > 0)
            throw new ApiError(409, 'Operation cannot be fulfilled on resourcequotas "q"');
        };
        cluster.submit("lab", "spark", {
          members: 4,
          hasDriver: true,
          status: { phase: "Pending" },
        });
        await cluster.wait(minute);
        const placeholders = cluster.pods.filter(
          ({ metadata }) => metadata.annotations["internal.yunikorn.apache.org/placeholder"],
        );
        expect(placeholders.filter(({ spec }) => spec.nodeName)).toHaveLength(3);
      },
      { startGate },
    ),
);

/** Refuses the bindings to `n0` of a gang of two for three minutes. Returns its nodes, and the log. */
const refusingOneNode = (status: number, message: string) =>
  run(3, async (cluster) => {
    cluster.admit = (_write, _namespace, body) => {
      if (body.target?.name === "n0") throw new ApiError(status, message);
    };
    const gang = cluster.submit("lab", "train", { members: 2 });
    await cluster.wait(3 * minute);
    return [[...gang.pods].flatMap(({ spec }) => spec.nodeName ?? []).sort(), cluster.messages];
  });

test.each([402, 403, 404, 406, 409, 429, 503])("a webhook can deny with %i", async (status) => {
  const message = 'admission webhook "nodes.example.com" denied the request: not n0';
  const [nodes, log] = await refusingOneNode(status, message);
  expect(nodes).toEqual(["n1", "n2"]);
  expect(log).toContain(message);
});

test("an overloaded API server denies no node", async () => {
  const [nodes] = await refusingOneNode(429, "too many requests, please try again later");
  expect(nodes).toEqual(["n1"]);
});
