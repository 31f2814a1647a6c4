// The Orders page: the account's orders, and the history of the selected one.
import {isTemporary, PREFIX} from "./api.js";
import {grouped} from "./numbers.js";
import {loadHistory} from "./order_history.js";
import {paintOutcomes} from "./requests.js";
import {$, choose, fillTable, make, Pager} from "./rows.js";
import {showChoices} from "./selection.js";
import {isOpen, state} from "./state.js";
import {
  detailedOrderColumns, handleButtons, historyNote, newestOrders, paintCancelAll,
} from "./tables.js";
import {localText} from "./venue_time.js";
import {verb} from "./words.js";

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
  const shown = [...$("all").tBodies[0].rows], chosen = shown.find((row) => row.dataset.key === chosenId);
  for (const row of shown) {
    row.classList.toggle("is-chosen", row === chosen);
    row.ariaCurrent = row === chosen ? "true" : null;
    row.tabIndex = row === (chosen ?? shown[0]) ? 0 : -1; // Tab enters the list, and the arrows move in it.
  }
  const order = state.orders.get(chosenId);
  const version = order ? `${chosenId}:${order.seq}` : "none";
  if (version === shownVersion) return;
  shownVersion = version;
  if (order) showHistory(order, version);
  else $("story").replaceChildren(make("p", "No order is selected.", {className: "soft"}));
}

async function showHistory(order, version) {
  const list = make("ol");
  const isRejected = order.ord_status === "REJECTED";
  try {
    const {lines, gap} = await loadHistory(order);
    for (const {text, time, seq} of lines) {
      const item = make("li", text);
      const when = `${localText(time).replace("T", " ")}${time.match(/\.\d{1,6}/)?.[0] ?? ""}`;
      item.append(make("span", seq ? `${when}   event ${grouped(seq)}` : when));
      list.append(item);
    }
    if (gap) list.append(make("li", gap, {className: "warn"}));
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

for (const name of ["click", "focusin"]) {
  $("all").addEventListener(name, ({target}) => (chosenId = target.closest("tbody tr")?.dataset.key ?? chosenId));
}
$("all").parentNode.addEventListener("keydown", (event) => {
  const row = event.target.closest("tbody tr") ?? [...$("all").tBodies[0].rows].find((one) => one.dataset.key === chosenId);
  const way = {ArrowUp: "previousElementSibling", ArrowDown: "nextElementSibling"}[event.key];
  if (!row || !way) return;
  event.preventDefault();
  row[way]?.focus();
});
handleButtons($("all"));
choose("which", (name) => {
  filter = name;
  paintOrders();
});
$("ofSymbol").onchange = paintOrders;

export const parts = [[paintOrders, 200]];
