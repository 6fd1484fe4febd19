// @module-tag operators
// The real operators with their gang switches off.
import { beforeAll, test } from "vitest";
import { installOperators, startKubeRay, startMpiOperator } from "../bed/operators.js";
import { InstalledCluster } from "../support/installed-cluster.js";
import { expectTurns, uneditedOfOperators } from "../support/unedited-manifests.js";

const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });

beforeAll(async () => {
  await installOperators(cluster.bed, false);
  await startKubeRay(cluster.bed, "");
  await startMpiOperator(cluster.bed, "");
});

test.each(Object.entries(uneditedOfOperators))("two teams' %s take turns", (_, workload) =>
  expectTurns(cluster, workload),
);
