// Predicts what the venue would do with an order. It knows the displayed book and the account, but
// not the hidden orders, the fees or the price collar, so each prediction names what can overturn it.
// Where a prediction would need more of the engine's rules, the result is "unknown".
import {absolute, decimal, grouped, money, negated, product, sum, units} from "./numbers.js";
import {isOnTick, price} from "./prices.js";
import {
  balance, instrument, isCollecting, isUntriggered, openOrders, position, staleSince, state,
} from "./state.js";
import {isStopReached, withInitialPrices} from "./stop_prices.js";
import {inWords} from "./words.js";

const BOOK_LEVELS = 20; // The stream has this many levels of each side.
const AUCTIONS = {AT_THE_OPEN: "opening", AT_THE_CLOSE: "closing"};
const PRICES = ["price", "stop_price", "take_profit", "stop_loss"];
const ATTRIBUTES = ["display_qty", "min_qty", "post_only", "is_hidden"];
const RESTING = ["DAY", "GTC", "GTD", "GTT"];
const CAVEATS = {
  matching: "Hidden orders, collars, price bands, fees and risk limits can change this.",
  waiting: "Collars, fees and risk limits can change this.",
};

const isBuy = (order) => order.side === "BUY";

/** The cash that is not reserved for open orders or as collateral. */
export const availableCash = () => sum(unheldCash(), negated(balance().collateral ?? "0"));
const unheldCash = () => sum(balance().cash, negated(balance().hold));

/** The shares that the account owns and has not offered. */
export function availableShares() {
  const free = units(position().qty) - units(position().open_sell_qty);
  return decimal(free > 0n ? free : 0n);
}

/** The value of an order at its limit or its stop price, or else at the book's prices, or null. */
export function orderValue(order) {
  const initial = withInitialPrices(order);
  const named = initial.price ?? initial.stop_price;
  if (named) return product(named, order.order_qty);
  const {unfilled, worst, value} = sweep(order, isBuy(order) ? state.asks : state.bids, units(order.order_qty));
  return worst && sum(value, product(worst, decimal(unfilled)));
}

/** The prices between which an entry is expected to trade. There are none without a market price. */
export function entryPrices(order) {
  const {stop_price: stop, price: limit} = withInitialPrices(order);
  if (isUntriggered(order)) return [stop].filter(Boolean);
  const last = instrument().last_price ?? instrument().reference_price;
  if (isCollecting() || order.time_in_force in AUCTIONS) return [limit, last && isWithinLimit(order, last) && last].filter(Boolean);
  const opposite = isBuy(order) ? state.asks : state.bids;
  const {unfilled, worst} = sweep(order, opposite, units(order.order_qty) - units(order.cum_qty));
  return (worst ? [opposite[0][0], worst, unfilled && limit] : [limit ?? last]).filter(Boolean);
}

/**
 * Returns the expected result, and a sentence about what can change it, if anything can.
 * `replaced` is the open order that `order` would change, if any. A Close first `cancels` orders.
 */
export function preview(order, replaced, cancels) {
  if (staleSince() || !state.hasBook || !state.holdings) return ["unknown: no current data"];
  if (state.cluster && !state.cluster.leader) return ["unknown: the venue has no leader"];
  const reason = invalidTerms(order, replaced) ?? restriction(order) ?? invalidStop(order, replaced) ??
    (cancels ? obstacleToClose(order) : shortfall(order, replaced));
  if (reason) return [`rejected: ${reason}`];
  if (!isUsual(order)) return ["unknown: the venue may reject this combination"];
  const wait = waiting(order);
  if (wait) return [wait, CAVEATS.waiting];
  const result = matching(order, replaced);
  return result.startsWith("unknown") ? [result] : [result, CAVEATS.matching];
}

/** Whether the venue is known to accept this type with this time in force and these attributes. */
function isUsual(order) {
  const {ord_type: type, time_in_force: duration} = order;
  const rests = RESTING.includes(duration);
  const [attribute, another] = ATTRIBUTES.filter((name) => order[name]);
  if (another) return false;
  if (type.startsWith("PEG")) return rests && [undefined, "is_hidden"].includes(attribute) && !order.take_profit && !order.stop_loss;
  if (type === "LIMIT") return !attribute || rests || (attribute === "min_qty" && duration === "IOC");
  if (attribute || (type.startsWith("TRAILING") && order.trigger === "IF_TOUCHED")) return false;
  return type === "MARKET" ? duration === "DAY" || !rests : rests;
}

function invalidStop(order, replaced) {
  if (!isUntriggered(order) || order.is_dormant || (replaced && order.ord_type.startsWith("TRAILING"))) return null;
  const isBeyondLimit = order.ord_type.endsWith("LIMIT") && !isWithinLimit(order, order.stop_price);
  if (isBeyondLimit && order.trigger !== "IF_TOUCHED") return "the limit is on the wrong side of the stop price";
  const initial = withInitialPrices(order);
  if ([initial.stop_price, initial.price].some((at) => at && units(at) <= 0n)) return "the trail is too wide";
  const isKept = replaced && units(replaced.stop_price) === units(order.stop_price);
  return !isKept && isStopReached(initial) ? "the stop price is already reached" : null;
}

function reducesPosition(order) {
  const held = units(position().qty);
  return held !== 0n && held < 0n === isBuy(order) && units(order.order_qty) <= absolute(held);
}

function invalidTerms(order, replaced) {
  const quantity = units(order.order_qty);
  const lot = units(instrument().lot_size);
  const mayCloseOddLot = units(position().qty) % lot !== 0n && reducesPosition(order);
  const mayBeOdd = mayCloseOddLot || (replaced && quantity === units(replaced.order_qty));
  if (!quantity) return "the quantity is 0";
  if (quantity % lot && !mayBeOdd) return `the lot size is ${instrument().lot_size}`;
  for (const [name, noun] of [["min_qty", "minimum"], ["display_qty", "display"]]) {
    if (replaced && order[name] === replaced[name]) continue;
    if (units(order[name]) > quantity) return `the ${noun} quantity exceeds the quantity`;
    if (units(order[name]) % lot) return `the lot size is ${instrument().lot_size}`;
  }
  if (Date.parse(order.expire_at) <= Date.parse(state.cluster?.time)) return "the expiry time has passed";
  const prices = PRICES.map((name) => order[name]).filter(Boolean);
  if (prices.includes("0")) return "a price is 0";
  return prices.every(isOnTick) ? null : "a price is not a multiple of the tick size";
}

function restriction(order) {
  const {phase} = instrument();
  if (state.holdings.is_killed) return "the account's kill switch is on";
  if (/HALTED|CANCEL_ONLY|CLOSED/.test(phase)) return `the instrument is ${inWords(phase)}`;
  if (state.holdings.trip && !reducesPosition(order)) return "the account is close-only";
  const needsReference = ["MARKET", "TRAILING_STOP"].includes(order.ord_type) && order.trigger !== "BEST_PRICE";
  if (needsReference && !instrument().last_price && !instrument().reference_price) return "there is no reference price";
  const needsMatching = ["IOC", "FOK"].includes(order.time_in_force) ||
    order.ord_type === "MARKET_TO_LIMIT" || order.post_only || order.min_qty;
  return needsMatching && isCollecting() && !order.ord_type.includes("STOP")
    ? `not allowed in the ${inWords(phase)} phase`
    : null;
}

function shortfall(order, replaced) {
  if (replaced?.link_id) return null; // The orders of a link share what they reserve.
  const openQty = sum(order.order_qty, negated(replaced?.cum_qty ?? "0"));
  const released = replaced?.leaves_qty ?? "0";
  if (order.side === "SELL") {
    return units(openQty) > units(sum(availableShares(), released)) ? "insufficient shares" : null;
  }
  if (!isBuy(order)) return !replaced && lacksCollateral(order) ? "insufficient cash" : null;
  const value = orderValue({...order, order_qty: openQty});
  const releasedCash = replaced ? (orderValue({...replaced, order_qty: released}) ?? "0") : "0";
  // A purchase can use the collateral of its own instrument, of which only the total is known here.
  const cash = units(position().open_sell_qty) > units(position().qty) ? unheldCash() : availableCash();
  return value && units(value) > units(sum(cash, releasedCash)) ? "insufficient cash" : null;
}

/** The cancels release all shares, and an amount of cash that is not known here. */
function obstacleToClose(order) {
  const maxQty = position().max_order_qty, maxValue = state.holdings.max_order_value;
  if (units(order.order_qty) > units(maxQty)) return `the limit for one order is ${grouped(maxQty)} ${order.symbol}`;
  const exceedsValue = (at) => at && units(product(at, order.order_qty)) > units(maxValue);
  if (checkedPrices(order).some(exceedsValue)) return `the limit for one order is ${money(maxValue)}`;
  return isBuy(order) && units(orderValue(order)) > units(balance().cash) ? "insufficient cash" : null;
}

/** The engine values an order at each of these prices, or higher. */
function checkedPrices(order) {
  const reference = instrument().last_price ?? instrument().reference_price;
  if (!["MARKET", "LIMIT"].includes(order.ord_type)) return [];
  return isBuy(order) ? [order.price ?? reference] : [order.price, reference, state.bids[0]?.[0]];
}

/** Open purchases can cover a short sale's collateral, so nothing is predicted if there are any. */
function lacksCollateral(order) {
  if (!state.holdings.short_collateral || units(position().open_buy_qty)) return false;
  const offered = sum(order.order_qty, negated(availableShares()));
  const value = units(offered) > 0n && orderValue({...order, order_qty: offered});
  return Boolean(value) && units(value) > units(availableCash());
}

function waiting(order) {
  const auction = AUCTIONS[order.time_in_force];
  if (order.is_dormant && order.link_role === "LEG") return "waits for its entry";
  if (auction) return `waits for the ${auction} auction`;
  if (isUntriggered(order)) return order.ord_type.startsWith("TRAILING") ? trailing(order) : "waits for the stop price";
  if (order.ord_type.startsWith("PEG")) {
    return isCollecting() ? "waits for continuous trading" : "follows the best price, if there is one";
  }
  if (order.ord_type === "MARKET" && instrument().phase === "VOLATILITY_AUCTION") return "waits, but does not join this auction";
  return isCollecting() ? "waits for the auction" : null;
}

/** Outside continuous trading, the start also depends on trades that the stop orders have not seen. */
function trailing(order) {
  const {stop_price: stop, price: limit} = withInitialPrices(order);
  if (order.order_id || isCollecting() || !stop) return "waits for a stop price that the venue sets";
  return `trails from stop ${grouped(price(stop))}${limit ? `, limit ${grouped(price(limit))}` : ""}`;
}

const isWithinLimit = (order, at) =>
  !order.price || (isBuy(order) ? units(at) <= units(order.price) : units(at) >= units(order.price));

/** Whether an order could meet one of the account's own. `reach` is the worst price that it takes. */
function meetsOwnOrder(order, reach) {
  const isInBook = (one) => one.price && !one.is_dormant && !isUntriggered(one);
  return openOrders().some((one) => one.symbol === order.symbol && isBuy(one) !== isBuy(order) &&
    isInBook(one) && isWithinLimit({side: order.side, price: reach}, one.price));
}

/** The quantity that would stay unfilled, and the worst price and value of what would trade at once. */
function sweep(order, levels, quantity) {
  let unfilled = quantity;
  let worst = null;
  let value = "0";
  for (const [levelPrice, levelQty] of levels) {
    const excess = order.price ? units(levelPrice) - units(order.price) : 0n;
    const isBeyondLimit = isBuy(order) ? excess > 0n : excess < 0n;
    if (!unfilled || isBeyondLimit || (worst && order.ord_type === "MARKET_TO_LIMIT")) break;
    const taken = units(levelQty) < unfilled ? units(levelQty) : unfilled;
    unfilled -= taken;
    value = sum(value, product(levelPrice, decimal(taken)));
    worst = levelPrice;
  }
  return {unfilled, worst, value};
}

function matching(order, replaced) {
  const [own, opposite] = isBuy(order) ? [state.bids, state.asks] : [state.asks, state.bids];
  const quantity = units(order.order_qty) - units(replaced?.cum_qty ?? "0");
  const {unfilled, worst} = sweep(order, opposite, quantity);
  if (worst && order.post_only === "CANCEL") return "canceled: would cross";
  if (worst && order.post_only) return "repriced to avoid crossing";
  const reach = worst && `${isBuy(order) ? "up" : "down"} to ${grouped(price(worst))}`;
  const goesOn = unfilled && order.ord_type !== "MARKET_TO_LIMIT";
  if (meetsOwnOrder(order, goesOn ? order.price : worst)) return "unknown: it can meet your own order";
  if (!unfilled) return `fills at once, ${reach}`;
  const filled = grouped(decimal(quantity - unfilled));
  const needsMore = order.time_in_force === "FOK" || quantity - unfilled < units(order.min_qty);
  if (goesOn && worst === opposite[BOOK_LEVELS - 1]?.[0] && units(worst) !== units(order.price)) {
    const unseen = `unknown beyond the ${BOOK_LEVELS} displayed levels`;
    return needsMore ? unseen : `${filled} fill ${reach}, the rest is ${unseen}`;
  }
  if (order.time_in_force === "FOK") return "canceled: cannot fill in full";
  if (worst && needsMore) return "canceled: cannot fill the minimum";
  const cannotRest = order.ord_type === "MARKET" || order.time_in_force === "IOC";
  if (worst) return `${filled} fill ${reach}, the rest ${cannotRest ? "is canceled" : "stays open"}`;
  if (cannotRest || !order.price) return "canceled: no liquidity";
  if (replaced && units(replaced.price) === units(order.price)) return "rests at the same price";
  const ahead = own.find(([levelPrice]) => units(levelPrice) === units(order.price));
  if (ahead) return `rests behind ${grouped(ahead[1])}`;
  const beyond = own.length >= BOOK_LEVELS ? units(order.price) - units(own.at(-1)[0]) : 0n;
  return (isBuy(order) ? beyond < 0n : beyond > 0n) ? "rests deep in the book" : "rests, first at its price";
}

/** What the account can spend on an order of this side. */
export function available(side) {
  if (!state.holdings) return "";
  const usesCash = side === "BUY" || (side === "SELL_SHORT" && state.holdings.short_collateral);
  return usesCash ? money(availableCash()) : `${grouped(availableShares())} ${state.symbol}`;
}
