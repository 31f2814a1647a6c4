// The tables of orders, executions, positions and trades, and what their buttons do.
import {positionProfit} from "./day_figures.js";
import {cents, counted, grouped, money, profit, quotient, sum} from "./numbers.js";
import {averagePrice, price} from "./prices.js";
import {cancelAll, cancelOrder} from "./requests.js";
import {make, put} from "./rows.js";
import {HISTORY_MAX, instrument, isOpen, isUntriggered, may, openOrders, quote, state} from "./state.js";
import {beginChange, beginClose} from "./market/ticket.js";
import {clock, localText} from "./venue_time.js";
import {attributes, inWords, pastVerb, pricing, sideClass, verb} from "./words.js";

const TAPE_ROWS = 40;

/** A time, with its date unless that is the venue's present date. */
function dated(time) {
  const date = localText(time).slice(0, 10);
  const isToday = !state.cluster || date === localText(state.cluster.time).slice(0, 10);
  return [isToday ? clock(time) : `${date} ${clock(time)}`, "wraps"];
}

/** Show buttons with these labels. A button that no longer applies stays, and keeps the focus. */
const buttons = (labels, isActive) => (cell) => {
  if (isActive && cell.textContent !== labels.join("")) {
    cell.replaceChildren(...labels.map((label) => make("button", label)));
  }
  for (const button of cell.children) button.ariaDisabled = isActive ? null : "true";
};

const fillProgress = (order) => (cell) => {
  if (!cell.firstChild) cell.append(make("progress", "", {ariaLabel: "filled"}), make("span"));
  cell.firstChild.value = order.cum_qty / order.order_qty || 0; // A rejected order can have no quantity.
  put(cell.lastChild, grouped(order.cum_qty));
};

function statusOf(order) {
  const isForAuction = order.time_in_force.startsWith("AT_THE") && order.link_role !== "LEG";
  if (isOpen(order) && order.is_dormant) return isForAuction ? inWords(order.time_in_force) : "dormant";
  return isOpen(order) && isUntriggered(order) ? "untriggered" : inWords(order.ord_status);
}

function orderActions(order) {
  const cancel = order.link_role === "LEG" ? "Cancel link" : "Cancel";
  return buttons([may("ENTER") && "Change", may("CANCEL") && cancel].filter(Boolean), isOpen(order));
}

export const orderColumns = {
  Time: (order) => dated(order.created_at),
  Order: (order) => [
    `${verb(order)} ${grouped(order.order_qty)} ${order.symbol}`,
    `${sideClass(order)} left${order.isBelowEntry ? " leg" : ""}`,
  ],
  Price: (order) => [pricing(order).join(", ").replace(/^at /, ""), "wraps"],
  Filled: fillProgress,
  Average: (order) => (order.avg_price ? grouped(averagePrice(order.avg_price, order.symbol)) : ""),
  Status: (order) => [statusOf(order), isOpen(order) ? "" : "soft"],
  " ": orderActions,
};

const {" ": actions, ...withoutActions} = orderColumns;
export const detailedOrderColumns = {
  ...withoutActions,
  Attributes: (order) => [attributes(order).join(", ") || "Day", "wraps"],
  " ": actions,
};

const unlessBusted = (fill, text, kind = "") => [text, fill.is_busted ? `${kind} busted` : kind];
export const fillColumns = {
  Time: (fill) => dated(fill.time),
  Execution: (fill) => {
    const action = fill.is_busted ? `Busted: ${inWords(fill.side)}` : pastVerb(fill);
    return [`${action} ${fill.symbol}`, `${fill.is_busted ? "warn" : sideClass(fill)} left`];
  },
  Quantity: (fill) => unlessBusted(fill, grouped(fill.last_qty)),
  Price: (fill) => unlessBusted(fill, grouped(price(fill.last_price, fill.symbol))),
  Fee: (fill) => unlessBusted(fill, money(fill.fee)),
  Order: (fill) => fill.order_id,
};

export const marketValue = (position) => sum(position.cost, position.unrealised);
const lastPrice = ({symbol}) => quote(symbol).last_price;

export const positionColumns = {
  Instrument: (position) => position.symbol,
  Position: (position) => grouped(position.qty),
  "Average price": ({qty, cost, symbol}) =>
    qty === "0" ? "" : grouped(averagePrice(quotient(cost, qty), symbol)),
  Last: (position) => (lastPrice(position) ? grouped(price(lastPrice(position), position.symbol)) : ""),
  "Unrealized P&L": (position) => profit(position.unrealised),
  "Realized P&L": (position) => profit(position.realised),
  " ": (position) => buttons(may("ENTER") ? ["Close"] : [], position.qty !== "0"),
};

const {" ": closeButton, ...positionFigures} = positionColumns;
export const detailedPositionColumns = {
  ...positionFigures,
  "Today's P&L": positionProfit,
  "Cost basis": (position) => cents(position.cost),
  "Market value": (position) => cents(marketValue(position)),
  Currency: (position) => instrument(position.symbol).currency,
  " ": closeButton,
};

export const tradeColumns = {
  Time: (trade) => [clock(trade.time), "soft"],
  Price: (trade) => [grouped(price(trade.price)), trade.event === "CALL_TRADE" ? "" : sideClass(trade)],
  Quantity: (trade) => grouped(trade.qty),
};

/** The newest first. The orders of a link stay together, with the entry above its legs. */
export function newestOrders(isWanted) {
  const newest = [...state.orders.values()].filter(isWanted);
  const byTime = (one, other) => (one.created_at < other.created_at) - (one.created_at > other.created_at);
  newest.sort((one, other) => byTime(one, other) || other.order_id - one.order_id);
  const byRole = (one, other) =>
    (one.link_role === "LEG") - (other.link_role === "LEG") || one.order_id - other.order_id;
  const indent = (order, index) => (index ? {...order, isBelowEntry: true} : order);
  const groups = Map.groupBy(newest, (order) => order.link_id ?? order.order_id);
  return [...groups.values()].flatMap((orders) => orders.sort(byRole).map(indent));
}

export const newestFills = () => [...state.fills.values()].sort((one, other) => other.seq - one.seq);

/** The positions that have shares or a realized result. */
export const activePositions = () =>
  (state.holdings?.positions ?? []).filter((row) => row.qty !== "0" || row.realised !== "0");

/** The latest trades. What one order has traded at one price is a single row. */
export function latestTrades() {
  const rows = [];
  for (const trade of state.trades) {
    const above = rows.at(-1);
    if (["time", "price", "side"].every((name) => trade[name] === above?.[name])) {
      above.qty = sum(above.qty, trade.qty);
    } else if (rows.length < TAPE_ROWS) rows.push({...trade});
    else break;
  }
  return rows;
}

/** What the pager says about a list of this many closed orders or fills. */
export function historyNote(count) {
  const mayRead = may("READ") || may("DROP_COPY") || (may("ENTER") && may("CANCEL"));
  if (state.account && !state.hasOrders) return mayRead ? "Loading…" : "You may not list the orders of this account";
  return count >= HISTORY_MAX ? "Older rows are in the reports" : "";
}

/** Make the buttons in the rows of a table work. */
export function handleButtons(table) {
  table.addEventListener("click", ({target}) => {
    if (target.tagName !== "BUTTON" || target.ariaDisabled) return;
    const {key} = target.closest("tr").dataset;
    if (target.textContent === "Close") return beginClose(key);
    const order = state.orders.get(key);
    if (order) (target.textContent === "Change" ? beginChange : cancelOrder)(order);
  });
}

/** Show the number and the scope of a mass cancel on its button. An empty `symbol` means all. */
export function paintCancelAll(button, symbol, isOffered) {
  const {account} = state;
  const count = openOrders().filter((order) => !symbol || order.symbol === symbol).length;
  const orders = counted(count, symbol ? `${symbol} order` : "order");
  const label = count ? `Cancel ${count > 1 ? "all " : ""}${orders} in ${account}` : "Cancel all";
  button.hidden = !isOffered || !may("CANCEL") || !state.hasOrders;
  button.ariaDisabled = count ? null : "true";
  put(button, label);
  button.onclick = () => count && account === state.account && cancelAll(label, account, symbol, count);
}
