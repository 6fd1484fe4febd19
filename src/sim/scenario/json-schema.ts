import * as z from "zod";
import { durationPattern } from "../../core/model/queue/duration.js";
import { queuesSchema } from "../../protocol/config/json-schema.js";
import { scenarioSchema } from "./schema.js";

const time = {
  anyOf: [{ const: 0 }, { type: "string", pattern: durationPattern }],
  description: "A duration such as 90s, 1h30m or 1.5d.",
};

/** The JSON Schema of a scenario, for editors. Only `readScenario` checks rules across keys. */
export function scenarioJsonSchema(): object {
  const { definitions, $schema, title, ...queues } = queuesSchema();
  const own = z.toJSONSchema(scenarioSchema, {
    target: "draft-7",
    io: "input",
    unrepresentable: "any",
  });
  const properties = { ...own.properties, queues };
  return {
    ...own,
    properties,
    definitions: Object.assign({ time }, definitions),
    title: "scenario of ganger",
  };
}
