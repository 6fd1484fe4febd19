import { type ClusterBook, jobKeyOf, warnPod } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { renderStray } from "../../objects/declarations/stray-settings.js";

/**
 * Warns of the settings of a pod and its Job that have no effect, once for each application. Before
 * the submission, another controller may still apply them.
 */
export function warnOfStraySettings(book: ClusterBook, { application: app, facts }: Pod): void {
  // A dry run assumes that such controllers run, and checks the workload itself.
  const job = book.isOffline ? undefined : book.jobs.get(jobKeyOf(facts));
  const stray = [...(facts.straySettings ?? []), ...(job?.straySettings ?? [])];
  if (stray.length === 0 || !app?.submission || facts.hasEnded) return;
  const hasKueue = ["kueue.x-k8s.io/podset", "kueue.x-k8s.io/managed"].some(
    (key) => key in facts.labels,
  );
  const has = {
    gang: app.isGang,
    group: app.isGang || facts.podGroupFormat !== undefined,
    disruption: app.submission.plan?.gang.disruption !== undefined,
    queue: hasKueue || app.submission.queueName !== undefined,
    kueue: hasKueue || book.isOffline,
    spared: book.sparedClasses.has(facts.priorityClassName ?? ""),
  };
  const warnings = stray.filter(({ unless }) => !unless || !has[unless]).map(renderStray);
  const unsent = [...new Set(warnings)].filter((text) => !app.strayWarnings?.includes(text));
  app.strayWarnings = [...(app.strayWarnings ?? []), ...unsent].slice(-maxRemembered);
  warnPod(book, facts, unsent);
}

/** A warning can quote the manifest, so their number has no other bound. */
const maxRemembered = 20;
