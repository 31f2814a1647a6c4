// The terms that the console uses for the values of the API.
import {grouped} from "./numbers.js";
import {price} from "./prices.js";
import {localText, venueZone} from "./venue_time.js";

const WORDS = {
  NEW: "open",
  PRE_OPEN: "pre-open",
};
const CANCEL_CAUSES = {
  CLOSED: "the trading day ended",
  COLLAR: "it reached its price collar",
  CROSS: "its auction ended",
  DELISTED: "the instrument was delisted",
  DIVIDEND: "a dividend has left the order no positive price",
  HALTED: "it would have traded outside a price band",
  IOC_REMAINDER: "not enough liquidity",
  LINKED: "caused by a linked order",
  POST_ONLY: "it was post only, and would have traded",
  SELF_TRADE: "it would have traded with your own order",
  SPLIT: "it could not be adjusted for a split",
  SUPERVISORY: "requested by the venue's staff, or by another session",
  SYSTEM: "a disconnect, a rejected replace or a risk control",
  TIMEOUT: "its expiry time passed",
  USER: "requested by the user",
  CLOSE_ONLY: "the position is close-only",
  DAY_LIMIT: "the account reached a daily limit",
  EXPOSURE_LIMIT: "it exceeded the exposure limit",
  PRICE_COLLAR: "its price was outside the collar",
  VALUE_ABOVE_MAX: "it exceeded the maximum order value",
};
export const TIMES_IN_FORCE = {
  DAY: "Day", IOC: "IOC", FOK: "FOK", GTC: "GTC", GTD: "GTD", GTT: "GTT",
  AT_THE_OPEN: "at the open", AT_THE_CLOSE: "at the close",
};
const PEGS = {PEG_PRIMARY: "primary peg", PEG_MARKET: "market peg", PEG_MIDPOINT: "midpoint peg"};
const POST_ONLY = {CANCEL: "post only", SLIDE: "post only (reprice)"};
const TRIGGERS = {BEST_PRICE: "triggered by the best price", IF_TOUCHED: "if touched"};

export const inWords = (word) => WORDS[word] ?? (word ?? "").toLowerCase().replaceAll("_", " ");
export const cancelCause = (word) => CANCEL_CAUSES[word] ?? inWords(word);
export const capitalized = (text) => text.replace(/^./, (first) => first.toUpperCase());
/** The name of a field, an operation or a report as a label, as in "Max open orders". */
export const labelOf = (name) => capitalized(name.replaceAll(/[_-]/g, " ").replace(/\b(id|api|isin)(?=s?\b)/g, (word) => word.toUpperCase()));
export const verb = ({side}) => capitalized(inWords(side));
export const pastVerb = ({side}) => ({BUY: "Bought", SELL: "Sold"})[side] ?? "Sold short";
export const sideClass = ({side}) => (side === "BUY" ? "buy" : "sell");

/** The type and the prices of an order or a request, as in ["stop 58.00", "limit 58.10"]. */
export function pricing(order) {
  const type = order.ord_type;
  const labeled = (label, name) =>
    order[name] ? [`${label} ${grouped(price(order[name], order.symbol))}`] : [];
  const limit = labeled("limit", "price");
  if (order.is_triggered) return [labeled("triggered stop", "stop_price")[0] ?? "triggered stop", ...(type.endsWith("LIMIT") ? limit : [])];
  if (type in PEGS) return [PEGS[type], ...labeled("offset", "peg_offset"), ...limit];
  if (type === "MARKET_TO_LIMIT" && !order.price) return ["at market to limit"];
  if (!type.includes("STOP")) return order.price && type !== "MARKET" ? labeled("at", "price") : ["at market"];
  const trail = order.trail_percent ? [`trail ${order.trail_percent}%`] : labeled("trail", "trail");
  const stop = [...trail, ...labeled("stop", "stop_price")];
  return type.endsWith("LIMIT") ? [...stop, ...limit] : stop;
}

/** Every attribute of an order or a request that differs from the default. */
export function attributes(order) {
  const shownPrice = (name) => grouped(price(order[name], order.symbol));
  const expiry = order.expire_at && localText(order.expire_at).replace("T", " ").replace(/:00$/, "");
  return [
    expiry ? `until ${expiry} ${venueZone}` : order.time_in_force !== "DAY" && TIMES_IN_FORCE[order.time_in_force],
    order.display_qty && `display ${grouped(order.display_qty)}`,
    order.min_qty && `minimum ${grouped(order.min_qty)}`,
    order.is_hidden && "hidden",
    POST_ONLY[order.post_only],
    order.self_trade && `on self-trade ${inWords(order.self_trade)}`,
    TRIGGERS[order.trigger],
    order.take_profit && `take profit ${shownPrice("take_profit")}`,
    order.stop_loss && `stop loss ${shownPrice("stop_loss")}`,
  ].filter(Boolean);
}

/** A whole order in one line, as in "Buy 10 ALDER, stop 58.00, GTC". */
export function describeOrder(order, subject = `${verb(order)} ${grouped(order.order_qty)} ${order.symbol}`) {
  const [first, ...others] = [...pricing(order), ...attributes(order)];
  return [`${subject}${first.startsWith("at ") ? " " : ", "}${first}`, ...others].join(", ");
}
