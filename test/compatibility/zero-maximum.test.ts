// Up to 0.14, a maximum of only zeros was stored as unset, beside the checksum of its file.
import { expect, test } from "vitest";
import { createScheduler, Scheduler } from "../../src/host/index.js";
import { configureRequest } from "../../src/protocol/config/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { open } from "../pool/machines.js";

const fileOf = (settings: string) =>
  `partitions: [{ queues: [{ name: root, submitacl: "*", queues: [{ name: a, parent: true, ${settings} }] }] }]\n`;
const noGpus = "resources: { max: { gpu: 0 } }";

const maximumIn = ({ state }: Scheduler) => {
  const { max, template } = state.partitions[0].queues.get("root.a").settings;
  return (max ?? template)?.max;
};

test.each([
  ["a queue", fileOf(noGpus)],
  ["a template", fileOf(`childtemplate: { ${noGpus} }`)],
])("the zero of %s applies once the unchanged file is given as the queues", async (_, queues) => {
  const { config, checksum } = configureRequest(queues);
  const stored = () => {
    const store = new MemoryStore();
    new Scheduler({ config: configureRequest(fileOf("")).config, checksum }, { store }).stop();
    return store;
  };
  const schedulers = [
    new Scheduler({ config, checksum }, { store: stored() }),
    (await open({ store: stored() })).pool.scheduler,
    createScheduler({ queues, store: stored() }),
    (await open({ queues, store: stored() })).pool.scheduler,
  ];
  for (const scheduler of schedulers) scheduler.submit([]);
  expect(schedulers.map(maximumIn)).toEqual([undefined, undefined, { gpu: 0 }, { gpu: 0 }]);
});
