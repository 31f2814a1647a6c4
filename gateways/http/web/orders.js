// The Orders page: the account's orders, and the history of the selected one.
import {call, isTemporary, PREFIX} from "./api.js";
import {grouped, money} from "./numbers.js";
import {price} from "./prices.js";
import {paintOutcomes} from "./requests.js";
import {$, choose, fillTable, make, Pager} from "./rows.js";
import {showChoices} from "./selection.js";
import {isOpen, state} from "./state.js";
import {
  detailedOrderColumns, handleButtons, historyNote, newestOrders, paintCancelAll,
} from "./tables.js";
import {clock} from "./venue_time.js";
import {inWords, pricing, verb} from "./words.js";

const RETRY_MS = 2000;
const FILTERS = {All: () => true, Open: isOpen, Closed: (order) => !isOpen(order)};
const TERMS = [
  "account", "symbol", "side", "order_qty", "ord_type", "time_in_force", "price", "stop_price",
  "trail", "trail_percent", "peg_offset", "display_qty", "min_qty", "post_only", "self_trade",
  "trigger", "expire_at", "is_hidden",
];

const pager = new Pager($("orderPages"));
let filter = "All";
let chosenId = null;
let shownVersion = ""; // The order ID and the last event of the history that is shown.

function paintOrders() {
  const symbol = $("ofSymbol").value;
  showChoices($("ofSymbol"), [...state.instruments.keys()], symbol, 1);
  paintCancelAll($("cancelShown"), symbol, filter !== "Closed");
  paintOutcomes();
  const orders = newestOrders((order) => FILTERS[filter](order) && (!symbol || order.symbol === symbol));
  const closedCount = filter === "Open" ? 0 : [...state.orders.values()].filter(FILTERS.Closed).length;
  const rows = pager.page(orders, `${state.account} ${filter} ${symbol}`, historyNote(closedCount));
  const options = {recall: (id) => state.orders.get(id), subject: pager.subject};
  fillTable($("all"), detailedOrderColumns, rows, (order) => order.order_id, options);
  if (!state.orders.has(chosenId)) chosenId = rows[0]?.order_id;
  for (const row of $("all").tBodies[0].rows) row.classList.toggle("is-chosen", row.dataset.key === chosenId);
  const order = state.orders.get(chosenId);
  const version = order ? `${chosenId}:${order.seq}` : "none";
  if (version === shownVersion) return;
  shownVersion = version;
  if (order) showHistory(order, version);
  else $("story").replaceChildren(make("p", "No order is selected.", {className: "soft"}));
}

const terms = (order) => `${grouped(order.order_qty)} ${pricing(order).join(", ")}`;
const traded = ({order, last_qty: qty, last_price: at}) => `${grouped(qty)} at ${price(at, order.symbol)}`;
const RESTATEMENTS = {RELEASED: "Released", DIVIDEND: "Lowered for a dividend"};
const EVENTS = {
  ACCEPTED: ({order}) => `Accepted${order.is_dormant ? " as dormant" : ""}: ${terms(order)}`,
  REPLACED: ({order}) => `Changed to ${terms(order)}`,
  EXECUTED: (event) => `Filled ${traded(event)}${+event.last_fee ? `, fee ${money(event.last_fee)}` : ""}`,
  TRADE_BUSTED: (event) => `Fill busted: ${traded(event)}`,
  CANCELED: ({order, cause}) =>
    `${isOpen(order) ? `Reduced to ${grouped(order.leaves_qty)}` : "Canceled"}: ${inWords(cause)}`,
  RESTATED: ({order, cause}) =>
    `${RESTATEMENTS[cause] ?? "Restated"}: ${grouped(order.leaves_qty)} open ${pricing(order).join(", ")}`,
  REJECTED: ({detail}) => `Rejected: ${detail}`,
  CANCEL_REJECTED: ({cause}) => `Cancel or change rejected: ${inWords(cause)}`,
};

/** A rejected order has one event. The list of rejections explains it, unless it has dropped the order. */
async function loadRejection(order) {
  const query = new URLSearchParams({account: order.account, cursor: order.seq - 1, limit: 1});
  const [found] = (await call("GET", `/v1/rejections?${query}`)).rejections;
  const detail = found?.order.seq === order.seq ? found.detail : inWords(order.reason);
  return {events: [{event: "REJECTED", detail, time: order.updated_at, order}]};
}

async function showHistory(order, version) {
  const list = make("ol");
  const isRejected = order.ord_status === "REJECTED";
  try {
    const {events} = await (isRejected ? loadRejection(order) : call("GET", `/v1/orders/${order.order_id}/events`));
    for (const event of events) {
      const item = make("li", EVENTS[event.event]?.(event) ?? inWords(event.event));
      item.append(make("span", `${clock(event.time)}${event.time.slice(19, 26)}   event ${grouped(event.order.seq)}`));
      list.append(item);
    }
  } catch (error) {
    list.append(make("li", `The history is not available: ${error.message}`));
    if (isTemporary(error)) setTimeout(() => version === shownVersion && (shownVersion = ""), RETRY_MS);
  }
  if (version !== shownVersion) return;
  const {client_order_id: clientOrderId, link_id: linkId} = order;
  $("story").replaceChildren(
    make("h2", `${isRejected ? "Rejected" : `Order ${order.order_id}`}: ${verb(order)} ${grouped(order.order_qty)} ${order.symbol}`),
    make("p", clientOrderId ? `Client order ID ${clientOrderId}` : "No client order ID", {className: "soft"}),
    list,
    make("b", linkId ? `REST request for link ${linkId}` : "Equivalent REST request"),
    make("pre", curlCommand(order)),
  );
}

/** The request that places the same order, or that returns all orders of its link. */
function curlCommand(order) {
  const authorization = '-H "Authorization: Bearer $TOKEN"';
  if (order.link_id) return `curl ${location.origin}${PREFIX}/v1/links/${order.link_id} \\\n  ${authorization}`;
  const body = Object.fromEntries(TERMS.filter((name) => order[name]).map((name) => [name, order[name]]));
  body.ord_type = order.stop_type ?? order.ord_type;
  if (!/LIMIT$|^PEG/.test(body.ord_type) || body.ord_type === "MARKET_TO_LIMIT") delete body.price;
  if (order.time_in_force === "GTT") body.time_in_force = "GTD"; // The order has a time, not a duration.
  const quoted = JSON.stringify(body).replaceAll("'", "'\\''");
  return `curl ${location.origin}${PREFIX}/v1/orders \\\n  ${authorization} \\\n  -d '${quoted}'`;
}

$("all").addEventListener("click", ({target}) => {
  chosenId = target.closest("tbody tr")?.dataset.key ?? chosenId;
});
handleButtons($("all"));
choose("which", (name) => {
  filter = name;
  paintOrders();
});
$("ofSymbol").onchange = paintOrders;

export const parts = [[paintOrders, 200]];
