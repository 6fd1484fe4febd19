import { test } from "vitest";
import { InstalledCluster } from "../support/installed-cluster.js";
import { expectTurns, uneditedJob } from "../support/unedited-manifests.js";

const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });

test("two teams' Jobs with a headless Service take turns", () => expectTurns(cluster, uneditedJob));
