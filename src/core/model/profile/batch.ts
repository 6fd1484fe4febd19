import { modern } from "./modern.js";
import type { ProfileTable } from "./profile.js";

/** The lifecycle of `modern`, with a gang as one unit for its whole life. */
export const batch: ProfileTable = {
  ...modern,
  choices: {
    ...modern.choices,
    startGate: "fit",
    reservesNodes: false,
    keepsGuarantees: true,
    sparesGangs: true,
    gangDisruption: true,
    gangPreemption: true,
    backfill: true,
    packsAccelerators: true,
    updatesAttributes: true,
  },
};
