import { flag, objectOf, oneOf, type Reader } from "../../base/lenient.js";
import type { Choices } from "./profile.js";

/** Reads overrides of profile options, without unknown keys and invalid values. */
export const readChoices: Reader = objectOf<Choices>({
  startGate: oneOf("off", "quota", "fit"),
  realAsksWaitForPlaceholders: flag,
  membersWaitFor: oneOf("unconsumed-placeholder", "free-placeholder"),
  takeoverNode: oneOf("at-confirmation", "before-release"),
  announce: oneOf("with-releases", "when-clean"),
  firstTakeoverRuns: flag,
  completeGangRuns: flag,
  incompleteGang: oneOf("by-state", "by-pending-placeholders"),
  defaultStyle: oneOf("Hard", "Soft"),
  heedsStyle: flag,
  askReleases: oneOf("apart", "as-releases"),
  releaseAllTakesAsks: flag,
  echoesRecovered: flag,
  completesEarly: flag,
  tellsRemoval: flag,
  keepsRejected: flag,
  timeoutFromCreationTag: flag,
  reservesNodes: flag,
  keepsGuarantees: flag,
  sparesGangs: flag,
  stateAware: flag,
  gangDisruption: flag,
  gangPreemption: flag,
  backfill: flag,
  packsAccelerators: flag,
  updatesAttributes: flag,
});
