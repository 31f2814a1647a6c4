// Clears the way for the order that closes a position. The venue has no request that does both, so
// the position's orders are canceled first, and a warning stays if the position outlives them.
import {call, readAll} from "../api.js";
import {absolute, counted, decimal, grouped, units} from "../numbers.js";
import {cancelOrder, notify} from "../requests.js";
import {openOrders, position, state} from "../state.js";
import {describeOrder, verb} from "../words.js";

const NAMED_MAX = 4;
const CANCELS_MS_MAX = 30000; // After a longer wait, the user must look at the market again.

const linkOf = (order) => order.link_id ?? order.order_id;
const recordKey = ({account, symbol}) => `orders canceled by Close ${JSON.stringify([account, symbol])}`;

/**
 * The open `orders` that Close cancels: those on its own side, and legs that are or will be released.
 * A link goes as a whole. An entry without a fill keeps its legs, which protect no position yet.
 */
export function obstacles({symbol, side}, orders = openOrders()) {
  const own = orders.filter((order) => order.symbol === symbol);
  const isUnfilledEntry = (order) => order.link_id && order.link_role !== "LEG" && order.cum_qty === "0";
  const waiting = new Set(own.filter(isUnfilledEntry).map(linkOf));
  const isObstacle = (order) =>
    order.link_role === "LEG" ? !waiting.has(order.link_id) : (order.side === "BUY") === (side === "BUY");
  const links = new Set(own.filter(isObstacle).map(linkOf));
  return own.filter((order) => links.has(linkOf(order))).sort((one, other) => one.order_id - other.order_id);
}

/** As in "Sell 100 at 105.00, GTC; Sell 100, stop 95.00, GTC". */
export function listOrders(orders) {
  const named = orders.slice(0, NAMED_MAX).map((order) => describeOrder(order, `${verb(order)} ${grouped(order.leaves_qty)}`));
  return [...named, ...(orders.length > NAMED_MAX ? [counted(orders.length - NAMED_MAX, "other order")] : [])].join("; ");
}

/** Cancel the `orders`. Returns whether the `closing` order still closes exactly the position of `qty`. */
export async function cancelObstacles(closing, qty, orders) {
  const {account, symbol} = closing, startedAt = performance.now();
  const record = orders.map((order) => order.order_id);
  sessionStorage.setItem(recordKey(closing), JSON.stringify(record));
  let seq = 0, failure = "";
  for (const members of Map.groupBy(orders, linkOf).values()) {
    const target = members.find((one) => one.link_role === "LEG") ?? members[0];
    const {order, message} = await cancelOrder(target);
    if (order) seq = Math.max(seq, order.seq);
    else {
      failure = `order ${target.order_id} was not canceled. ${message[0]}`;
      break;
    }
  }
  let reason = "";
  try {
    // The orders are read first, because the position is final only when none of them is open.
    const open = await readAll("orders", {account, symbol, open: true});
    const {positions} = await call("GET", `/v1/accounts/${encodeURIComponent(account)}?min_seq=${seq}`);
    const present = positions.find((row) => row.symbol === symbol)?.qty ?? "0";
    if (present !== qty) reason = `the position has changed to ${grouped(present)}`;
    else if (failure) reason = failure;
    else if (obstacles(closing, open).length) reason = "the position has other open orders now";
    else if (performance.now() - startedAt > CANCELS_MS_MAX) reason = "the cancels took too long";
  } catch (error) {
    reason = failure || `the position could not be checked: ${error.message}`;
  }
  if (reason) notify(`Not sent, because ${reason}`, describeOrder(closing));
  return !reason;
}

export const forgetCancels = (closing) => sessionStorage.removeItem(recordKey(closing));

/** The warning about a Close that has canceled orders, until the position is closed or has a new order. */
export function unprotectedWarning() {
  const record = JSON.parse(sessionStorage.getItem(recordKey(state)));
  if (!record || !state.holdings || !state.hasOrders) return "";
  const held = units(position().qty);
  const present = obstacles({symbol: state.symbol, side: held > 0n ? "SELL" : "BUY"});
  if (!held || present.some((order) => !record.includes(order.order_id))) {
    forgetCancels(state);
    return "";
  }
  const canceled = record.filter((id) => state.orders.get(id)?.ord_status === "CANCELED");
  const shares = `${grouped(decimal(absolute(held)))} ${state.symbol}`;
  const cause = `Close has canceled ${counted(canceled.length, "order")} of this position`;
  return canceled.length ? `You are still ${held > 0n ? "long" : "short"} ${shares}. ${cause}, so it may be unprotected.` : "";
}
