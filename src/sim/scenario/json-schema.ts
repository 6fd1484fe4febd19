import * as z from "zod";
import { queuesSchema } from "../../protocol/config/json-schema.js";
import { scenarioSchema } from "./schema.js";

const time = {
  anyOf: [{ const: 0 }, { type: "string", pattern: "^(?:0|(?:[0-9]{1,9}(?:ms|s|m|h|d))+)$" }],
  description: "A span such as 90s or 1h30m.",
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
