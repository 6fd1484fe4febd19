import type { SchedulerConfig } from "../../core/model/config.js";
import { buildConfig } from "./build.js";
import { checkPartitions } from "./check-partitions.js";
import { checksumOf } from "./checksum.js";
import type { PartitionDraft } from "./draft.js";
import { withoutFollowOnErrors } from "./follow-on-errors.js";
import {
  type ConfigIssue,
  type ConfigWarning,
  collector,
  type Report,
  startOfText,
} from "./issue.js";
import { locate } from "./located.js";
import { readPlain } from "./plain.js";
import { checkInheritance } from "./properties.js";
import { partitionsOf } from "./shape.js";
import { excessOf, type Tree } from "./tree.js";
import { findWarnings } from "./warnings/find-warnings.js";
import { readYaml } from "./yaml.js";

/** A configuration, or all its errors in a fixed order. */
export type DecodedConfig =
  | {
      /** The file is valid, although it may have warnings. */
      readonly ok: true;
      /** The partitions and queues, for `createState` or a `configure` request. */
      readonly config: SchedulerConfig;
      /** The SHA-256 of the text without its `checksum` entry; null if the source was an object. */
      readonly checksum: string | null;
      /** Probable mistakes that do not invalidate the file, in file order. */
      readonly warnings: readonly ConfigWarning[];
    }
  | {
      /** The file is invalid. */
      readonly ok: false;
      /** Its errors, each with a code and a position. */
      readonly issues: readonly ConfigIssue[];
    };

/**
 * Parses and validates a queues.yaml in Apache YuniKorn's format, given as text or as the
 * equivalent object. Unknown keys are errors. Never throws.
 */
export function decodeConfig(source: string | object): DecodedConfig {
  const issues: ConfigIssue[] = [];
  const report = collector(issues);
  const drafts = readDrafts(source, report);
  if (drafts === undefined) return { ok: false, issues };

  const typeErrors = issues.length;
  checkPartitions(drafts, report);
  if (issues.length > 0) return { ok: false, issues: withoutFollowOnErrors(issues, typeErrors) };
  const config = buildConfig(drafts);
  if (typeof source !== "string") {
    return { ok: true, config, checksum: null, warnings: findWarnings(drafts, { path: "" }) };
  }
  const warnings = findWarnings(drafts, startOfText);
  return { ok: true, config, checksum: checksumOf(source), warnings };
}

/** Reads the partitions. Returns undefined after an error that prevents further validation. */
function readDrafts(source: string | object, report: Report): PartitionDraft[] | undefined {
  try {
    const tree = readTree(source, report);
    if (tree === undefined) return undefined;
    const excess = excessOf(tree);
    if (excess !== null) {
      report("CFG_YAML", { path: "" }, excess);
      return undefined;
    }
    const drafts = partitionsOf(locate(tree, ""), report);
    return checkInheritance(drafts, report) ? drafts : undefined;
  } catch {
    // Only a getter or proxy in the caller's object can throw here.
    report("CFG_YAML", { path: "" }, "the configuration cannot be read");
    return undefined;
  }
}

function readTree(source: string | object, report: Report): Tree | undefined {
  return typeof source === "string" ? readYaml(source, report) : readPlain(source, report);
}
