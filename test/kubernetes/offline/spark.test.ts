import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { gpu, object, onlyInZone, rack, storageClass } from "../support/objects.js";
import { submit } from "./submit.js";

const spark = (...specs: Json[]) =>
  object(
    "sparkoperator.k8s.io/v1beta2",
    "SparkApplication",
    "etl",
    ...specs.map((spec) => ({ spec })),
  );
const large = (instances: number) => ({
  driver: { cores: 32 },
  executor: { cores: 32, instances },
});
const heap = { driver: { memory: "10g" }, executor: { memory: "20G" } };

test.each<[Json, number[]]>([
  [{}, [1408, 1408]],
  [heap, [11_264, 22_528]],
  [{ ...heap, type: "Python" }, [14_336, 28_672]],
  [{ ...heap, type: "R", memoryOverheadFactor: "0.5" }, [15_360, 30_720]],
  [{ executor: { memory: "2048m", memoryOverhead: "100" } }, [1408, 2148]],
  [
    { sparkConf: { "spark.driver.memory": "2gb", "spark.driver.memoryOverheadFactor": "1" } },
    [4096, 1408],
  ],
  [{ type: "Python", sparkConf: { "spark.executor.pyspark.memory": "1g" } }, [1433, 2457]],
  [
    {
      sparkConf: { "spark.memory.offHeap.enabled": "true", "spark.memory.offHeap.size": "1048576" },
    },
    [1408, 1409],
  ],
])("with %j the driver and the executor request %j MiB", (spec, expected) => {
  expect(
    submit(spark(spec)).pods.map(({ resources }) => Number(resources["memory"]) / 2 ** 20),
  ).toEqual(expected);
});

test.each<[Json, number]>([
  [{ sparkConf: { "spark.executor.instances": "3" } }, 4],
  [{ dynamicAllocation: { enabled: true } }, 1],
  [{ dynamicAllocation: { enabled: true, minExecutors: 4, initialExecutors: 2 } }, 5],
  [{ mode: "client", executor: { instances: 2 } }, 2],
])("%j starts %i pods", (spec, count) => {
  expect(submit(spark(spec)).nodes).toHaveLength(count);
});

test("Spark overrides the CPU of a template, and sidecars and GPUs add to it", () => {
  const withCpu = (name: string, cpu: number) => [{ name, resources: { limits: { cpu } } }];
  const executor = {
    cores: 4,
    coreRequest: "3500m",
    gpu: { name: gpu, quantity: 2 },
    template: { spec: { containers: withCpu("main", 9) } },
    sidecars: withCpu("log", 1),
  };
  expect(submit(spark({ executor })).pods[1]?.resources).toMatchObject({ vcore: 4500, [gpu]: 2 });
});

test("with YuniKorn, the driver starts only if the executors fit", () => {
  const gang = { batchScheduler: "yunikorn" };
  expect(submit(spark(large(2), gang)).nodes).toEqual(["a1", "b1", "b2"]);
  expect(submit(spark(large(3), gang)).nodes).toEqual([]);
  expect(submit(spark(large(2), gang, { nodeSelector: { [rack]: "b" } })).nodes).toEqual([]);
  expect(submit(spark(large(3))).nodes).toHaveLength(3);
});

test.each([
  ["yunikorn", "root.small", "etl", "root.small"],
  ["volcano", "prod", "default/PodGroup.volcano/spark-etl-pg", "root.org.prod"],
  ["kube-scheduler", "prod", "default/PodGroup.scheduler-plugins/spark-etl-pg", "root.default"],
])("batchScheduler %s with the queue %s", (batchScheduler, queue, id, path) => {
  expect(submit(spark({ batchScheduler, batchSchedulerOptions: { queue } }))).toMatchObject({
    ids: [id],
    queue: path,
  });
});

test("on-demand claims restrict executors to the zone of their class", () => {
  const options = "spark.kubernetes.executor.volumes.persistentVolumeClaim.data.options";
  const sparkConf = {
    [`${options}.claimName`]: "OnDemand",
    [`${options}.storageClass`]: "disk",
    [`${options}.sizeLimit`]: "1Gi",
  };
  const app = spark(large(3), { mode: "client", sparkConf });
  expect(submit([storageClass("disk", onlyInZone("b")), app]).nodes).toEqual(["b1", "b2"]);
});

test.each<[Json, string]>([
  [
    { driver: { memory: "1.5g" } },
    'spec.driver.memory must be a JVM size such as 512m or 4g, got "1.5g"',
  ],
  [{ executor: { instances: -1 } }, "spec.executor.instances must be a non-negative integer"],
  [{ sparkConf: { "spark.executor.instances": "x" } }, "spark.executor.instances must be"],
])("%j is rejected", (spec, message) => {
  expect(() => submit(spark(spec))).toThrow(message);
});
