import type { QueueConfig } from "../../core/model/config.js";
import type { Properties } from "../../core/model/queue/properties.js";
import type { QueueTemplate } from "../../core/model/queue/template.js";

const emptyTemplate: QueueTemplate = Object.freeze({
  maxApplications: 0,
  properties: {},
  guaranteed: null,
  max: null,
});

/**
 * Sets properties on every dynamic leaf of a tree. Such a leaf takes its settings only from the
 * nearest template, so the root gets one. Other queues do not, as theirs would hide an ancestor's.
 */
export function withDynamicProperties(root: QueueConfig, properties: Properties): QueueConfig {
  const visit = ({ template, queues, ...queue }: QueueConfig): QueueConfig => ({
    ...queue,
    ...(template && {
      template: { ...template, properties: { ...template.properties, ...properties } },
    }),
    ...(queues && { queues: queues.map(visit) }),
  });
  return visit({ ...root, template: root.template ?? emptyTemplate });
}
