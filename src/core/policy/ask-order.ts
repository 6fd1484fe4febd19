import type { Order } from "../base/order.js";
import type { MemberShape } from "../model/application/ask.js";

/** The order of an application's asks: priority, age, then arrival. Inlined for speed. */
export const askOrder: Order<MemberShape> = (a, b) =>
  b.priority - a.priority || a.createdAt - b.createdAt || a.arrival - b.arrival;
