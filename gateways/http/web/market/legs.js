// Finds a take-profit or a stop-loss on the wrong side of its entry. Such a leg would close the
// position as soon as it is released, so the ticket does not send it.
import {grouped, units} from "../numbers.js";
import {entryPrices} from "../preview.js";
import {price} from "../prices.js";
import {openOrders} from "../state.js";

/** A sentence about a misplaced `take_profit` or `stop_loss` of an entry, or null. */
export function misplacedLeg(entry) {
  const legs = [["take-profit", entry.take_profit, true], ["stop-loss", entry.stop_loss, false]];
  for (const [noun, legPrice, isProfit] of legs.filter(([, given]) => given)) {
    const mustBeAbove = isProfit === (entry.side === "BUY");
    const excess = (at) => (units(at) - units(legPrice)) * (mustBeAbove ? 1n : -1n);
    const [passed] = entryPrices(entry).filter((at) => excess(at) >= 0n).sort((one, other) => Number(excess(other) - excess(one)));
    if (passed) return `Enter a ${noun} price ${mustBeAbove ? "above" : "below"} the entry price of ${grouped(price(passed))}.`;
  }
  return null;
}

/** The same check for an open order of a link, which `changed` shows with its new prices. */
export function misplacedByChange(changed) {
  if (!changed.link_id) return null;
  const others = openOrders().filter((one) => one.link_id === changed.link_id && one.order_id !== changed.order_id);
  const [entry, legs] = changed.link_role === "LEG"
    ? [others.find((one) => one.link_role !== "LEG"), [changed]]
    : [changed, others];
  if (!entry) return null;
  const closing = legs.filter((leg) => (leg.side === "BUY") !== (entry.side === "BUY"));
  const takeProfit = closing.find((leg) => leg.ord_type === "LIMIT");
  const stopLoss = closing.find((leg) => leg.ord_type.startsWith("STOP") && leg.trigger !== "IF_TOUCHED");
  return misplacedLeg({...entry, take_profit: takeProfit?.price, stop_loss: stopLoss?.stop_price});
}
