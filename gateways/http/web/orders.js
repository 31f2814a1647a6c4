// Page Orders: all orders, and beside them the life of the chosen one.
import {inWords, isLive, newestOrders, orderColumns, price, verb} from "./instruments.js";
import {grouped} from "./numbers.js";
import {$, choose, fillTable, make} from "./rows.js";
import {cancelAll, onOrders} from "./ticket.js";
import {call, may, seen} from "./venue.js";

const wanted = {All: () => true, Open: isLive, Closed: (one) => !isLive(one)};
const {" ": buttons, ...others} = orderColumns;
const times = Object.fromEntries([...$("ticket").elements.time_in_force.options].map((one) => [one.value, one.text]));
const columns = {...others, "Time in force": (one) => times[one.time_in_force] ?? times.GTD, " ": buttons};
let which = "All", chosen = null, shown = ""; // `shown`: the order and its last event that the story has

function paintOrders() {
  const symbol = $("ofSymbol").value, isWanted = (one) => wanted[which](one) && (!symbol || one.symbol === symbol);
  const items = newestOrders(isWanted).slice(0, 300);
  if ($("ofSymbol").length === 1) $("ofSymbol").append(...[...seen.instruments.keys()].map((name) => new Option(name)));
  $("cancelShown").hidden = !may("CANCEL");
  if (!seen.orders.has(chosen)) chosen = items[0]?.order_id;
  fillTable($("all"), columns, items, (one) => one.order_id, (id) => seen.orders.get(id));
  for (const tr of $("all").tBodies[0].rows) tr.classList.toggle("is-chosen", tr.dataset.key === chosen);
  const order = seen.orders.get(chosen);
  if (!order) $("story").replaceChildren(make("p", "No orders yet", {className: "soft"}));
  else if (shown !== `${chosen}:${order.seq}`) tellStory(order);
}

const atPrice = (order, text = order.price) => (text ? ` at ${price(text, order.symbol)}` : "");
/** What each event says in a line. */
const steps = {
  ACCEPTED: ({order}) => `Accepted${order.is_dormant ? " as dormant" : ""}: ${grouped(order.order_qty)}${atPrice(order)}`,
  REPLACED: ({order}) => `Changed to ${grouped(order.order_qty)}${atPrice(order)}`,
  EXECUTED: ({order, ...done}) => `Filled ${grouped(done.last_qty)}${atPrice(order, done.last_price)}`,
  CANCELED: ({order, cause}) => `${isLive(order) ? `Reduced to ${grouped(order.leaves_qty)}` : "Canceled"}: ${inWords(cause)}`,
  RESTATED: ({order, cause}) => `${cause === "RELEASED" ? "Released" : "Restated"}: ${grouped(order.leaves_qty)} open${atPrice(order)}`,
  REJECTED: ({cause}) => `Rejected: ${inWords(cause)}`,
};
async function tellStory(order) {
  const {order_id: id, seq, client_order_id: name} = order;
  shown = `${id}:${seq}`;
  const unknown = ({message}) => ({events: [{event: message, time: order.updated_at, order}]});
  const {events} = await call("GET", `/v1/orders/${id}/events`).catch(unknown);
  if (chosen !== id) return; // another one was chosen meanwhile
  const list = make("ol");
  for (const one of events) {
    const item = make("li", steps[one.event]?.(one) ?? inWords(one.event));
    item.append(make("span", `${one.time.slice(11, 26)}   event ${grouped(one.order.seq)}`));
    list.append(item);
  }
  const title = make("h2", `Order ${id}: ${verb(order)} ${grouped(order.order_qty)} ${order.symbol}`);
  const called = make("p", name ? `Client order ID ${name}` : "No client order ID", {className: "soft"});
  const heading = order.link_id ? `REST request for link ${order.link_id}` : "Equivalent REST request";
  $("story").replaceChildren(title, called, list, make("b", heading), make("pre", curl(order)));
}
const TERMS = `account symbol side order_qty ord_type time_in_force price stop_price trail peg_offset display_qty
  min_qty post_only self_trade trigger expire_at is_hidden`.split(/\s+/);
/** The request that enters the same order, or that returns all orders of its link. */
function curl(order) {
  if (order.link_id) return `curl ${location.origin}/v1/links/${order.link_id} \\\n  -H "Authorization: Bearer $TOKEN"`;
  const body = Object.fromEntries(TERMS.filter((name) => order[name]).map((name) => [name, order[name]]));
  if (order.time_in_force === "GTT") body.time_in_force = "GTD"; // it says until when, not how long
  const text = JSON.stringify(body).replaceAll("'", "'\\''"); // as a shell wants it within quotes
  return `curl ${location.origin}/v1/orders \\\n  -H "Authorization: Bearer $TOKEN" \\\n  -d '${text}'`;
}

$("all").addEventListener("click", ({target}) => {
  const tr = target.closest("tbody tr");
  if (tr) chosen = tr.dataset.key;
});
onOrders($("all"));
choose("which", (text) => (which = text));
$("cancelShown").onclick = () => cancelAll($("ofSymbol").value || undefined);
export const parts = [[paintOrders, 200]];
