import type { NodeRequest } from "../../core/contract/input.js";
import { tags } from "../../protocol/input/applications.js";
import type { Fields } from "../../protocol/input/records.js";
import { anyID, givenID } from "../../protocol/input/scalars.js";
import { nodeActions, nodePartition } from "../enums.js";
import { listOf, message, oneOf, resource } from "../message.js";

type Attributes = Readonly<Record<string, string>>;

const nodeInfo = message({
  nodeID: givenID,
  action: oneOf(nodeActions),
  attributes: tags.optional(),
  schedulableResource: resource.optional(),
} satisfies Fields<
  Omit<NodeRequest, "kind" | "partitionName" | "windows" | "existingAllocations">
>);

/** Reads a NodeRequest. Nodes without a known action are skipped. */
export const nodeRequest = message({
  nodes: listOf(nodeInfo.nullable()),
  rmID: anyID.default(""),
}).transform(({ rmID, nodes }) => ({
  rmID,
  requests: nodes.flatMap((info): NodeRequest[] => {
    if (info === null || info.action === "UNKNOWN_ACTION_FROM_RM") return [];
    const { action, attributes, ...rest } = info;
    const where = attributes === undefined ? {} : placeOf(attributes);
    return [Object.freeze({ kind: "node", action, ...rest, ...where })];
  }),
}));

/** The wire names the partition of a node among its attributes. */
function placeOf(attributes: Attributes): Pick<NodeRequest, "partitionName" | "attributes"> {
  const { [nodePartition]: partitionName, ...others } = attributes;
  if (partitionName === undefined) return { attributes };
  return Object.keys(others).length === 0
    ? { partitionName }
    : { partitionName, attributes: Object.freeze(others) };
}
