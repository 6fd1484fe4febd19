import { renderShortDuration } from "../short-duration.js";
import { type Column, renderTable } from "../table.js";
import { type Change, findChange, isUnchanged } from "./change.js";
import { type Contender, meanOf } from "./contender.js";
import { jobClassesIn } from "./job-classes.js";

const columns: readonly Column[] = [
  { title: "mean wait of", align: "left" },
  { title: "before", align: "right" },
  { title: "after", align: "right" },
  { title: "change", align: "right" },
  { title: "95 % interval", align: "left" },
  { title: "", align: "left" },
];

/** The mean wait of every class of jobs under the baseline and under another setting. */
export function renderChangeTable(base: Contender, other: Contender): string[] {
  const rows = jobClassesIn([base, other]).map((jobs) => {
    const means = [base, other].map((contender) => meanOf(contender, jobs.meanWait));
    const waits = means.map((mean) => (mean === null ? "-" : renderShortDuration(mean)));
    return [jobs.name, ...waits, ...cellsOf(findChange(base, other, jobs))];
  });
  return [`from ${base.settings} to ${other.settings}`, ...renderTable(columns, rows)];
}

function cellsOf(change: Change | undefined): string[] {
  if (change === undefined) return ["-"];
  if (isUnchanged(change)) return ["none"];
  const { mean, margin, isInsignificant, isSmall } = change;
  const size = isSmall ? "small" : "";
  return [
    `${mean < 0 ? "-" : "+"}${renderShortDuration(Math.abs(mean))}`,
    margin === null ? "-" : `± ${renderShortDuration(Math.max(1000, margin))}`,
    isInsignificant ? "not significant" : size,
  ];
}
