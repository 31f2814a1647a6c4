// The Market page: its headline, the user's lists and the latest trades. The chart, the order book,
// the ticket and the list of instruments have their own modules.
import {paintChart} from "./chart.js";
import {dayChange} from "../day_figures.js";
import {paintLadder} from "./ladder.js";
import {grouped, money, profit} from "../numbers.js";
import {price} from "../prices.js";
import {$, choose, fillTable, Pager, put, show} from "../rows.js";
import {balance, instrument, isOpen, position, state} from "../state.js";
import * as tables from "../tables.js";
import {paintTicket} from "./ticket.js";
import {paintWatchlist} from "./watchlist.js";
import {inWords} from "../words.js";

const pager = new Pager($("minePages"));
let tab = "orders";

function paintDay() {
  const {dayBar: bar, isUnadjusted} = state;
  show("which", `Today${bar && isUnadjusted ? " (unadjusted)" : ""}`);
  show("change", ...dayChange(state.symbol));
  if (!bar) return ["high", "low", "volume"].forEach((name) => show(name, ""));
  show("high", grouped(price(bar.high)));
  show("low", grouped(price(bar.low)));
  show("volume", grouped(bar.qty));
}

function paintHeadline() {
  const {last_price: last, phase, isHaltLasting, isin} = instrument();
  const [trade] = state.trades;
  const color = {BUY: "buy", SELL: "sell"}[trade?.event !== "CALL_TRADE" && trade?.side] ?? "";
  show("last", last ? grouped(price(last)) : "–", `last ${color}`);
  const isLasting = isHaltLasting && /HALTED|CANCEL_ONLY/.test(phase); // The phase can be newer than the quote.
  show("haltEnd", isLasting ? ", until an operator ends it" : "");
  show("isin", isin ?? "");
  $("isin").hidden = !isin;
  show("phase", inWords(phase), phase === "CONTINUOUS" ? "" : "warn");
  $("phase").classList.toggle("wide", phase === "CONTINUOUS"); // Any other phase is always shown.
  paintDay();
  const isKnown = state.holdings !== null;
  show("position", isKnown ? `${grouped(position().qty)} ${state.symbol}` : "");
  show("here", ...(isKnown ? profit(position().unrealised) : [""]));
  show("cash", isKnown ? money(balance().cash) : "");
}

const tradeKey = (trade) => trade.seq;

function paintLists() {
  const orders = tables.newestOrders(isOpen);
  put($("lists").firstElementChild, state.hasOrders ? `Open orders ${grouped(orders.length)}` : "Open orders");
  tables.paintCancelAll($("cancelAll"), "", tab === "orders");
  const list = {
    orders: () => [tables.orderColumns, orders, (order) => order.order_id, tables.historyNote(0)],
    fills: () => [tables.fillColumns, tables.newestFills(), (fill) => fill.exec_id, tables.historyNote(state.fills.size)],
    positions: () => [tables.positionColumns, tables.activePositions(), (row) => row.symbol],
    trades: () => [tables.tradeColumns, tables.latestTrades(), tradeKey],
  };
  const [columns, items, key, note] = list[tab]();
  $("mine").dataset.list = tab;
  const rows = pager.page(items, `${tab} ${state.account}`, note);
  const recall = (name) => ({orders: state.orders.get(name), positions: {...position(name), symbol: name}})[tab];
  fillTable($("mine"), columns, rows, key, {recall, subject: pager.subject});
}

function paintTape() {
  fillTable($("tape"), tables.tradeColumns, tables.latestTrades(), tradeKey, {subject: state.symbol});
}

tables.handleButtons($("mine"));
choose("lists", (name) => {
  tab = name;
  paintLists();
});

/** Each part of the page, with the milliseconds between two of its updates. */
export const parts = [
  [paintLadder, 100],
  [paintTicket, 100],
  [paintLists, 200],
  [paintTape, 200],
  [paintHeadline, 250],
  [paintChart, 500],
  [paintWatchlist, 500],
];
