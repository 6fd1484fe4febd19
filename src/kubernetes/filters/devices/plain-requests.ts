// The core adds up a node's devices and its allocatable amount of the same name. These filters
// keep apart what can only come from the allocatable amount.

import type { AskedMember, Conditions, Site } from "../../../core/contract/host.js";
import { amountOf, type Resources, typesOf } from "../../../core/model/resources/resources.js";
import { type ClusterBook, findMember } from "../../cache/cluster-book.js";
import { quote } from "../../objects/parsing/quote.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";

/** Why a node that has a resource both as an amount and as devices lacks the amount for an ask. */
export function refusePlainRequest(
  book: ClusterBook,
  ask: AskedMember,
  type: string,
  site: Site,
): string | undefined {
  const node = book.nodes.get(site.id);
  const own = node?.facts?.allocatableWithoutDevices;
  const amount = own ? amountOf(own, type) : 0;
  if (amount === 0 || amount === amountOf(site.total, type)) return undefined;
  const members = [ask, ...site.members.filter(({ key }) => key !== ask.key)];
  const used = [
    ...members.map((member) => plainOf(findMember(book, member)?.facts ?? member)),
    ...(node?.foreignPods ?? []).map(plainOf),
  ].reduce((sum, resources) => sum + amountOf(resources, type), 0);
  return used > amount ? `the allocatable amount of ${quote(type)} is in use` : undefined;
}

function plainOf(user: Pick<PodFacts, "resources" | "resourcesWithoutDevices">): Resources {
  return user.resourcesWithoutDevices ?? user.resources;
}

/** Keeps a placeholder off devices, because its pod is created on its node without a claim. */
export function placeholderConditions(book: ClusterBook, ask: AskedMember): Conditions | null {
  const { classes } = book.devices.inventory;
  const types = typesOf(ask.resources).filter((type) => classes.findServing(type));
  const slot = book.applications.get(ask.applicationID)?.submission?.placeholders?.get(ask.key);
  if (types.length === 0 || slot?.isVirtual) return null;
  return {
    key: JSON.stringify(["placeholder", ...types]),
    refuse: (site) => {
      const own = book.nodes.get(site.id)?.facts?.allocatableWithoutDevices;
      if (own && types.some((type) => amountOf(own, type) === 0))
        return "placeholder pods cannot hold devices, so the gang waits for its members";
      return types.map((type) => refusePlainRequest(book, ask, type, site)).find(Boolean);
    },
  };
}
