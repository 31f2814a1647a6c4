// What an instrument's prices look like, and the tables of orders, executions and trades.
import {decimal, grouped, sum, units} from "./numbers.js";
import {clock, make} from "./rows.js";
import {may, seen} from "./venue.js";

const UNKNOWN = {digits: 2, price_digits: 4, lot_size: "1", ticks: []};
export const instrument = () => seen.instruments.get(seen.symbol) ?? UNKNOWN;
/** Money of that instrument's currency. */
export const balance = () =>
  seen.have?.balances.find((one) => one.currency === instrument().currency) ?? {cash: "0", hold: "0"};
/** Prices in whole units of the instrument that is looked at, and back. */
export const inUnits = (text) => units(text, instrument().price_digits);
export const asText = (value) => decimal(value, instrument().price_digits, instrument().digits);
/** A price with all digits of its tick. */
export const price = (text, symbol = seen.symbol) => decimal(units(text, 6), 6, seen.instruments.get(symbol)?.digits);

function tickAt(value) {
  const {ticks} = instrument(), row = ticks.findLast((one) => inUnits(one.price) <= value) ?? ticks[0];
  return inUnits(row?.tick ?? "1") || 1n;
}
export const nextTick = (value, isUp) => (isUp ? value + tickAt(value) : value - tickAt(value - 1n));
export const onTick = (value) => value - (value % tickAt(value));

const words = {NEW: "open", IOC_REMAINDER: "no more liquidity", USER: "requested by the user", LINKED: "caused by a linked order"};
export const inWords = (word) => words[word] ?? (word ?? "").toLowerCase().replaceAll("_", " ");
export const isBuy = (one) => one.side === "BUY";
export const verb = (one) => inWords(one.side).replace(/^./, (first) => first.toUpperCase());
export const isLive = (one) => one.leaves_qty !== "0";
export const isWaiting = (one) => one.ord_type.includes("STOP") && !one.is_triggered;
const color = (one) => (isBuy(one) ? "buy" : "sell");

function priceOf(one) {
  const {ord_type: type} = one, at = one.price && price(one.price, one.symbol);
  if (type.startsWith("TRAILING")) return `trails by ${one.trail}`;
  if (type.startsWith("PEG")) return at ? `peg, limit ${at}` : "peg";
  if (!type.startsWith("STOP")) return at ?? "market";
  return `stop ${price(one.stop_price, one.symbol)}${at ? `, limit ${at}` : ""}`;
}
function fillProgress(one, td) {
  if (!td.firstChild) td.append(make("progress", "", {ariaLabel: "filled"}), "");
  td.firstChild.value = one.cum_qty / one.order_qty || 0; // one that was refused may have asked for nothing
  if (td.lastChild.data !== grouped(one.cum_qty)) td.lastChild.data = grouped(one.cum_qty);
}
function fillButtons(one, td) {
  const words = [may("ENTER") && "Change", may("CANCEL") && (one.link_role === "LEG" ? "Cancel link" : "Cancel")].filter(Boolean);
  if (!td.firstChild && isLive(one)) td.append(...words.map((word) => make("button", word)));
  if (!isLive(one)) for (const old of td.children) old.ariaDisabled = "true"; // and keeps the focus
}
function statusOf(one) {
  if (!isLive(one)) return inWords(one.ord_status);
  return one.is_dormant ? "dormant" : isWaiting(one) ? "untriggered" : inWords(one.ord_status);
}
export const orderColumns = {
  Time: (one) => clock(one.created_at),
  Order: (one) => [`${verb(one)} ${grouped(one.order_qty)} ${one.symbol}`, `${color(one)} left${one.isBelow ? " leg" : ""}`],
  Price: priceOf,
  Filled: (one) => (td) => fillProgress(one, td),
  Average: (one) => (one.avg_price ? price(one.avg_price, one.symbol) : ""),
  Status: (one) => [statusOf(one), isLive(one) ? "" : "soft"],
  " ": (one) => (td) => fillButtons(one, td),
};
export const fillColumns = {
  Time: (one) => clock(one.time),
  Execution: (one) => [`${isBuy(one) ? "Bought" : "Sold"} ${one.symbol}`, `${color(one)} left`],
  Shares: (one) => grouped(one.last_qty),
  Price: (one) => price(one.last_price, one.symbol),
  Order: (one) => one.order_id,
};
export const tradeColumns = {
  Time: (one) => [clock(one.time), "soft"],
  Price: (one) => [price(one.price), color(one)],
  Shares: (one) => grouped(one.qty),
};
const byTime = (name) => (one, other) => (one[name] < other[name] ? 1 : -1);
const inLink = (one, other) => (one.link_role === "LEG") - (other.link_role === "LEG") || one.order_id - other.order_id;
/** The orders of a link stay together. `isBelow` marks each of them but the first that is shown. */
export function newestOrders(isWanted) {
  const newest = [...seen.orders.values()].filter(isWanted).sort(byTime("created_at"));
  const groups = Map.groupBy(newest, (one) => one.link_id ?? one.order_id);
  const mark = (one, place) => (place ? {...one, isBelow: true} : one);
  return [...groups.values()].flatMap((orders) => orders.sort(inLink).map(mark));
}
export const lastFills = () => [...seen.fills.values()].sort(byTime("time")).slice(0, 100);
/** The last trades; what one order has done at one price is one of them. */
export function lastTrades() {
  const rows = [], isSame = (one, other) => ["time", "price", "side"].every((name) => one[name] === other?.[name]);
  for (const one of seen.trades) {
    const before = rows.at(-1);
    if (isSame(one, before)) before.qty = sum(before.qty, one.qty);
    else if (rows.push({...one}) > 40) break;
  }
  return rows;
}
