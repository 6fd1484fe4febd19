import type { Site, Sites } from "../../core/contract/host.js";
import type { Pod } from "../cache/entries.js";

/** What has been read of the nodes in one call of the core. */
interface Survey {
  readonly byName: ReadonlyMap<string, Site>;
  /** By allocation key: where an unbound pod was last seen. */
  readonly lastSeen: Map<string, Site>;
  /** How much of `Sites.changed` is in `lastSeen`; null until an unbound pod is looked for. */
  read: number | null;
}

/**
 * Returns a test of whether a pod is on a node as the core sees it at this moment: with tentative
 * placements and nominations, and without the pods that it is trying as victims.
 */
export function presenceCheck(): (pod: Pod, sites: Sites) => boolean {
  const surveys = new WeakMap<Sites, Survey>();
  return ({ facts: { uid, nodeName }, inCore }, sites) => {
    if (inCore.as === "nothing" || inCore.as === "foreign") return nodeName !== null;
    const survey = surveys.getOrInsertComputed(sites, () => newSurvey(sites));
    const site = nodeName === null ? findUnbound(survey, sites, uid) : survey.byName.get(nodeName);
    return site?.members.some(({ key }) => key === uid) === true;
  };
}

function newSurvey({ all }: Sites): Survey {
  const byName = new Map([...all].map((site) => [site.id, site]));
  return { byName, lastSeen: new Map(), read: null };
}

function findUnbound(survey: Survey, { changed }: Sites, uid: string): Site | undefined {
  const unread =
    survey.read === null ? survey.byName.values() : new Set(changed.slice(survey.read));
  for (const site of unread) for (const { key } of site.members) survey.lastSeen.set(key, site);
  survey.read = changed.length;
  return survey.lastSeen.get(uid);
}
