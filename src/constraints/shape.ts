import { firstAnswer } from "./first-answer.js";

/**
 * A schema. Fields are optional unless their name ends in `!`. Unknown fields are errors, because a
 * misspelt constraint would let a pod go anywhere.
 */
type Shape =
  | "string"
  | "number"
  | { readonly list: Shape }
  | { readonly map: Shape }
  | { readonly fields: Readonly<Record<string, Shape>> };

const each = (list: Shape): Shape => ({ list });
const labels: Shape = { map: "string" };
const texts = each("string");
const expressions = each({ fields: { "key!": "string", "operator!": "string", values: texts } });
const selector: Shape = { fields: { matchLabels: labels, matchExpressions: expressions } };
const nodes: Shape = { fields: { matchExpressions: expressions, matchFields: expressions } };
const pods: Shape = {
  fields: {
    "topologyKey!": "string",
    labelSelector: selector,
    namespaces: texts,
    namespaceSelector: selector,
    matchLabelKeys: texts,
    mismatchLabelKeys: texts,
  },
};
const podAffinityShape: Shape = {
  fields: {
    requiredDuringSchedulingIgnoredDuringExecution: each(pods),
    preferredDuringSchedulingIgnoredDuringExecution: each({
      fields: { "weight!": "number", "podAffinityTerm!": pods },
    }),
  },
};
const nodeAffinity: Shape = {
  fields: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      fields: { "nodeSelectorTerms!": each(nodes) },
    },
    preferredDuringSchedulingIgnoredDuringExecution: each({
      fields: { "weight!": "number", "preference!": nodes },
    }),
  },
};
const toleration: Shape = {
  fields: {
    key: "string",
    operator: "string",
    value: "string",
    effect: "string",
    tolerationSeconds: "number",
  },
};
const spread: Shape = {
  fields: {
    "topologyKey!": "string",
    "maxSkew!": "number",
    "whenUnsatisfiable!": "string",
    labelSelector: selector,
    matchLabelKeys: texts,
    minDomains: "number",
    nodeAffinityPolicy: "string",
    nodeTaintsPolicy: "string",
  },
};

const pod: Shape = {
  fields: {
    namespace: "string",
    labels,
    hostPorts: each({ fields: { "hostPort!": "number", protocol: "string", hostIP: "string" } }),
    constraints: {
      fields: {
        nodeSelector: labels,
        affinity: {
          fields: {
            nodeAffinity,
            podAffinity: podAffinityShape,
            podAntiAffinity: podAffinityShape,
          },
        },
        tolerations: each(toleration),
        topologySpreadConstraints: each(spread),
      },
    },
  },
};

/**
 * Checks a value against the fields that `podTags` accepts. Returns the path of the first invalid
 * or unknown field, such as `constraints.tolerations`; an empty string if the value is no object of
 * fields; or undefined if it is valid.
 */
export function findPodFault(value: unknown): string | undefined {
  return faultIn(value, pod, "");
}

function faultIn(value: unknown, shape: Shape, path: string): string | undefined {
  if (typeof shape === "string") {
    return typeof value === shape && !Number.isNaN(value) ? undefined : path;
  }
  if (typeof value !== "object" || value === null) return path;
  if (Array.isArray(value) !== "list" in shape) return path;
  const within = (name: string) => (path === "" ? name : `${path}.${name}`);
  if (!("fields" in shape)) {
    const inner = "list" in shape ? shape.list : shape.map;
    return firstAnswer(Object.entries(value), ([name, one]) => faultIn(one, inner, within(name)));
  }
  const entries = new Map<string, unknown>(Object.entries(value));
  const unknown = [...entries.keys()].find((name) => !isField(shape.fields, name));
  if (unknown !== undefined) return within(unknown);
  return firstAnswer(Object.entries(shape.fields), ([field, inner]) => {
    const name = field.replace(/!$/, "");
    const isOptional = name === field;
    const found = entries.get(name);
    return found == null && isOptional ? undefined : faultIn(found, inner, within(name));
  });
}

function isField(fields: Readonly<Record<string, Shape>>, name: string): boolean {
  return Object.hasOwn(fields, name) || Object.hasOwn(fields, `${name}!`);
}
