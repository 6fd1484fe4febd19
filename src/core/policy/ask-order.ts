import type { Order } from "../base/order.js";
import type { MemberShape } from "../model/application/ask.js";

/**
 * The order of an application's asks: priority, age, then arrival. Inlined for speed. Source: G-14,
 * C-27, Q-147.
 */
export const askOrder: Order<MemberShape> = (a, b) =>
  b.priority - a.priority || a.createdAt - b.createdAt || a.arrival - b.arrival;
