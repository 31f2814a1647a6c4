// Compares a new stop order with the market, as docs/rules/stop-orders.md describes.
import {decimal, negated, product, quotient, sum, units} from "./numbers.js";
import {asText, inUnits, nextTick, onTick} from "./prices.js";
import {instrument, isCollecting, state} from "./state.js";

/** The price that triggers the order, if there is one. */
function marketPrice({side, trigger}) {
  if (trigger !== "BEST_PRICE") return instrument().last_price;
  return isCollecting() ? null : (side === "BUY" ? state.asks : state.bids)[0]?.[0];
}

export function isStopReached(order) {
  const market = marketPrice(order);
  if (!market || !order.stop_price) return false;
  const waitsForRise = (order.side === "BUY") !== (order.trigger === "IF_TOUCHED");
  return waitsForRise ? units(market) >= units(order.stop_price) : units(market) <= units(order.stop_price);
}

/** The order with the prices at which it would start. Only those of a new trailing stop can differ. */
export function withInitialPrices(order) {
  if (order.order_id || !order.ord_type.startsWith("TRAILING")) return order;
  const start = marketPrice(order) ?? instrument().last_price ?? instrument().reference_price;
  if (!start) return order;
  const isBuy = order.side === "BUY";
  const distance = order.trail ?? quotient(product(start, order.trail_percent), "100");
  const exact = sum(start, isBuy ? distance : negated(distance));
  const below = onTick(inUnits(exact));
  const trailed = asText(isBuy && units(asText(below)) < units(exact) ? nextTick(below, true) : below);
  const shift = units(trailed) - units(order.stop_price);
  if (order.stop_price && (isBuy ? shift >= 0n : shift <= 0n)) return order;
  return {...order, stop_price: trailed, price: order.price && decimal(units(order.price) + shift)};
}
