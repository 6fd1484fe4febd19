import * as z from "zod";
import { fieldKeys } from "../../objects/parsing/field-keys.js";
import { patch } from "./patch.js";
import { declaringTaskGroups, inPodGroup } from "./pod-groups.js";
import { devicesOf, sparkPodOf, totalRequests } from "./spark-pod.js";
import { initialExecutorsOf, type SparkRole, type SparkSpec, sparkSpec } from "./spark-spec.js";
import { parseField } from "./spec-schema.js";
import {
  annotated,
  type Controller,
  labelled,
  type NewPod,
  replicate,
  type Workload,
} from "./workload.js";

/** The driver and the initial executors of a SparkApplication. */
export const expandSparkApplication: Controller = (app) =>
  podsOf(app, parseField(sparkSpec, app.spec));

/** One run of a ScheduledSparkApplication. */
export const expandScheduledSparkApplication: Controller = (app) =>
  podsOf(app, parseField(z.object({ template: sparkSpec }), app.spec).template);

function podsOf(app: Workload, spec: SparkSpec): readonly NewPod[] {
  const counts = { driver: spec.mode === "client" ? 0 : 1, executor: initialExecutorsOf(spec) };
  const templateOf = spec.batchScheduler === "yunikorn" ? yuniKornPodOf : sparkPodOf;
  const executor = { ...templateOf(app, spec, "executor"), isDeferred: counts.driver > 0 };
  const pods = [
    ...replicate(counts.driver, () => ({
      ...templateOf(app, spec, "driver"),
      name: `${app.name}-driver`,
    })),
    ...replicate(counts.executor, (i) => ({ ...executor, name: `${app.name}-exec-${i + 1}` })),
  ];
  const { resources, ...options } = spec.batchSchedulerOptions;
  const owner = { ...app, name: `spark-${app.name}-pg` };
  // Only the driver exists at first, so the operator states the size in minResources.
  const group = { minMember: 1, minResources: totalRequests(spec, counts) };
  switch (spec.batchScheduler) {
    case undefined:
    case "yunikorn":
      return pods;
    case "volcano":
      return inPodGroup(
        owner,
        "volcano",
        { ...group, ...options, ...(resources && { minResources: resources }) },
        pods,
      );
    default:
      return inPodGroup(owner, "scheduler-plugins", group, pods);
  }
}

function yuniKornPodOf(app: Workload, spec: SparkSpec, role: SparkRole): NewPod {
  const pod = patch(
    sparkPodOf(app, spec, role),
    labelled({ [fieldKeys.olderQueue]: spec.batchSchedulerOptions.queue }),
    annotated({ [fieldKeys.taskGroup]: `spark-${role}` }),
  );
  if (role === "executor") return pod;
  if (Object.keys(devicesOf(spec, "executor")).length > 0) {
    app.warn("The operator's task groups reserve no GPUs, so the driver can start without them.");
  }
  const groupOf = (member: SparkRole, minMember: number) => ({
    name: `spark-${member}`,
    minMember,
    minResource: totalRequests(spec, { [member]: 1 }),
    template: sparkPodOf(app, spec, member),
  });
  return patch(
    pod,
    declaringTaskGroups([groupOf("driver", 1), groupOf("executor", initialExecutorsOf(spec))]),
  );
}
