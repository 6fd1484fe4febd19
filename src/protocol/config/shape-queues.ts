import { atMost } from "../at-most.js";
import type { PropertiesDraft, QueueDraft, TemplateDraft, TextDraft } from "./draft.js";
import type { Report } from "./issue.js";
import { keys } from "./keys.js";
import { anyFieldsOf, fieldsOf, isGiven, itemsOf, type Located } from "./located.js";
import { booleanOf, countOf, placedTextOf, textOf } from "./scalars.js";
import { amountsOf } from "./shape-amounts.js";
import { limitsOf } from "./shape-limits.js";

/** The queues as written; undefined where the key is absent or null. */
export function queuesOf(located: Located | undefined, report: Report): QueueDraft[] | undefined {
  if (!isGiven(located)) return undefined;
  return itemsOf(located, report).map((queue) => queueOf(queue, report));
}

function queueOf(located: Located, report: Report): QueueDraft {
  const fields = fieldsOf(located, keys.queue, report);
  const template = fields.get("childtemplate");
  return {
    place: located.place,
    name: textOf(fields.get("name"), report),
    parent: booleanOf(fields.get("parent"), report) ?? false,
    queues: queuesOf(fields.get("queues"), report) ?? [],
    ...boundsIn(fields.get("resources"), report),
    maxApplications: countOf(fields.get("maxapplications"), report),
    properties: propertiesOf(fields.get("properties"), report),
    adminAcl: placedTextOf(fields.get("adminacl"), located.place, report),
    submitAcl: placedTextOf(fields.get("submitacl"), located.place, report),
    template: isGiven(template) ? templateOf(template, report) : undefined,
    limits: limitsOf(fields.get("limits"), report),
  };
}

function templateOf(located: Located, report: Report): TemplateDraft {
  const fields = fieldsOf(located, keys.template, report);
  return {
    place: located.place,
    maxApplications: countOf(fields.get("maxapplications"), report),
    properties: propertiesOf(fields.get("properties"), report),
    ...boundsIn(fields.get("resources"), report),
  };
}

function boundsIn(located: Located | undefined, report: Report) {
  const amounts = located && fieldsOf(located, keys.resources, report);
  return {
    guaranteed: amountsOf(amounts?.get("guaranteed"), report),
    max: amountsOf(amounts?.get("max"), report),
  };
}

function propertiesOf(located: Located | undefined, report: Report): PropertiesDraft {
  const properties = new Map<string, TextDraft>();
  if (!isGiven(located)) return properties;
  for (const [key, value] of anyFieldsOf(located, report)) {
    properties.set(key, { text: textOf(value, report, atMost.property), place: value.place });
  }
  return properties;
}
