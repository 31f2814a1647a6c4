// The ticket: what an order would do, then what it did. Nothing that arrives changes what stands in it.
import {asText, instrument, inUnits, inWords, isLive, isWaiting, nextTick, onTick, price, verb} from "./instruments.js";
import {decimal, grouped, isAmount, money, units, worth} from "./numbers.js";
import {$, clock, make, put} from "./rows.js";
import {call, findOrder, isUnknown, lookAt, request, seen, silentSince} from "./venue.js";

const form = $("ticket"), field = form.elements, sides = form.querySelectorAll(".sides button");
const CHANGES = ["order_qty", "price", "stop_price", "trail", "peg_offset", "display_qty", "min_qty"];
// `changes`: the order that is being changed; `told`: the one of which the last line speaks.
const ticket = {side: "BUY", changes: null, told: null, isSending: false, isTouched: false};
export const buys = () => ticket.side === "BUY";
const inQty = (text) => units(text, 8), hasPrice = () => !field.price.disabled;

// ---- before
/** How much would trade at once, and the last price of that. */
function meet(levels, limit) {
  let open = inQty(field.order_qty.value), near = "";
  for (const [at, qty] of levels) {
    const isBeyond = limit !== null && (buys() ? inUnits(at) > limit : inUnits(at) < limit);
    if (!open || isBeyond || (near && field.ord_type.value === "MARKET_TO_LIMIT")) break;
    open -= inQty(qty) < open ? inQty(qty) : open;
    near = price(at);
  }
  return {open, near};
}
const AUCTIONS = {AT_THE_OPEN: "opening", AT_THE_CLOSE: "closing"};
function forecast() {
  const type = field.ord_type.value, time = field.time_in_force.value, post = field.post_only.value;
  if (silentSince()) return "unknown: no market data";
  const at = field.price.value, all = inQty(field.order_qty.value), {phase} = instrument();
  const lot = inQty(instrument().lot_size), held = seen.have?.positions.find((one) => one.symbol === seen.symbol);
  const mayCloseOddPart = held && inQty(held.qty.replace("-", "")) % lot && held.qty.startsWith("-") === buys();
  if (!all || (all % lot && !mayCloseOddPart)) return "rejected: invalid quantity";
  if (hasPrice() && asText(onTick(inUnits(at))) !== price(at)) return "rejected: invalid price";
  if (/HALTED|ONLY|CLOSED/.test(phase)) return "rejected in this phase";
  if (AUCTIONS[time]) return `waits for the ${AUCTIONS[time]} auction`;
  if (type.startsWith("PEG")) return "follows the best price";
  if (type.includes("STOP")) return "waits for the stop price";
  if (phase && phase !== "CONTINUOUS") return `waits: ${inWords(phase)}`;
  const [own, others] = buys() ? [seen.bids, seen.asks] : [seen.asks, seen.bids];
  const limit = type === "LIMIT" ? inUnits(field.price.value) : null, {open, near} = meet(others, limit);
  if (time === "FOK" && open) return "canceled: cannot fill in full";
  if (near && post) return post === "CANCEL" ? "canceled: would cross" : "repriced to avoid crossing";
  if (near && !open) return `fills at once near ${near}`;
  const isOver = type === "MARKET" || time === "IOC", done = grouped(decimal(inQty(field.order_qty.value) - open, 8));
  if (near) return `${done} near ${near}, the rest ${isOver ? "is canceled" : "stays open"}`;
  if (isOver || limit === null) return "canceled: no liquidity";
  const ahead = own.find(([at]) => inUnits(at) === limit), deepest = own.length > 19 && inUnits(own.at(-1)[0]);
  if (ahead) return `rests behind ${grouped(ahead[1])}`;
  const isDeep = deepest && (buys() ? limit < deepest : limit > deepest);
  return isDeep ? "rests deep in the book" : "rests, first at its price";
}
export function paintTicket() {
  const [own, others] = buys() ? [seen.bids, seen.asks] : [seen.asks, seen.bids], best = own[0]?.[0];
  const start = best ?? (field.price.value || (instrument().last_price ?? instrument().reference_price));
  if (!ticket.isTouched && start) field.price.value = price(start); // so that there is one
  ticket.isTouched ||= Boolean(best);
  const qty = field.order_qty.value, at = hasPrice() ? field.price.value : others[0]?.[0];
  const what = ticket.changes ? "Change to" : verb(ticket), symbol = ticket.changes ? "" : `${seen.symbol} `;
  const type = field.ord_type.value, word = type.startsWith("PEG") ? "pegged, limit" : "at";
  const where = hasPrice() ? `${word} ${at.trim()}` : type.includes("STOP") ? "on stop" : "at market";
  const isSaid = isAmount(qty) && (!hasPrice() || isAmount(at));
  put($("send"), `${what} ${grouped(qty)} ${symbol}${where}`, ticket.side.toLowerCase());
  put($("costs"), buys() ? "Cost" : "Proceeds");
  put($("cost"), isSaid && at ? `${hasPrice() ? "" : "about "}${money(worth(at, qty))}` : "");
  put($("forecast"), isSaid ? forecast() : "enter a number like 108.05");
  const order = ticket.told && seen.orders.get(ticket.told.id);
  if (order) tellOutcome(order);
}

// ---- after
function tell(text, more = "", kind = "") {
  if ($("said").textContent === text + more && $("said").className === kind) return;
  $("said").className = kind;
  $("said").replaceChildren(make("b", text), make("span", more));
}
function tellOutcome(order) {
  const {cum_qty: done, order_qty: all, avg_price: at} = order, why = order.reason ? `: ${inWords(order.reason)}` : "";
  const awaited = order.link_role === "LEG" ? "its entry" : "its auction";
  const stands = order.is_dormant ? `waits for ${awaited}` : isWaiting(order) ? "waits for its stop price" : "is in the book";
  const rest = isLive(order) ? stands : inWords(order.ord_status) + why;
  const traded = `${order.side === "BUY" ? "Bought" : "Sold"} ${grouped(done)}`;
  const mean = at && price(at, order.symbol), color = order.side === "BUY" ? "buy" : "sell";
  const some = done === all ? `${traded} at ${mean}` : `${traded} of ${grouped(all)} at ${mean}, the rest ${rest}`;
  const more = `Order ${order.order_id}, ${clock(order.updated_at)}${ticket.told.how}`;
  tell(done === "0" ? `${verb(order)} order ${rest}` : some, more, color);
}
/** Why not, with what the venue has measured. */
function tellRefusal({message, code, reason, ...measured}) {
  const figures = ["needed", "had", "limit"].filter((name) => measured[name]);
  const labels = {needed: "required", had: "available", limit: "limit"};
  const said = figures.map((name) => `${labels[name]} ${grouped(measured[name])}`);
  const sentence = message.replace(/^[a-z](?=\w* )/, (first) => first.toUpperCase());
  tell(`Rejected. ${sentence}`, [reason ?? code, ...said].filter(Boolean).join(", "), "warn");
}
/** Send, once. What has no answer is looked up by its name until that is certain; without a name the order
    that it is about is shown as it stands. */
async function send(method, path, {body, about}) {
  const name = body?.client_order_id, tellOf = (order, how) => (ticket.told = {id: order.order_id, how});
  ticket.told = null;
  tell("Sent", "Waiting for the acknowledgment");
  try {
    const {order, took} = await request(method, path, body);
    tellOf(order, `, acknowledged in ${took.toFixed(1)} ms`);
  } catch (error) {
    if (!isUnknown(error)) return tellRefusal(error);
    if (!name) return tellOf(about, ", no response yet; this is its last known state");
    tell("No response yet. The order may be open", `Looking up ${name} without resending it`, "warn");
    const order = await findOrder(name, error.certain_at).catch(tellRefusal);
    if (order === null) tell("The request had no effect", `The venue has no record of ${name}`, "warn");
    if (!order) return null;
    tellOf(order, ", found by its client order ID");
  }
  paintTicket();
  return ticket.told;
}

/** What the form asks for; of a change, what is different. */
function readForm(known) {
  const body = {}, isNew = (name, value) => CHANGES.includes(name) && inQty(value) !== inQty(known[name]);
  for (const {name, value, type, checked, disabled} of field) {
    const isSaid = name && !disabled && (type === "checkbox" ? checked : value);
    if (isSaid && (!known || isNew(name, value))) body[name] = type === "checkbox" || value.trim();
  }
  if (body.expire_at) body.expire_at = `${new Date(`${body.expire_at}Z`).toISOString().slice(0, 19)}Z`;
  if (!known || known.client_order_id?.startsWith("page-")) // an order of somebody's program keeps its name
    body.client_order_id = `page-${Date.now()}-${Math.random().toString(36).slice(2, 8)}`;
  const side = ticket.side === "SELL" && $("short").checked ? "SELL_SHORT" : ticket.side;
  return known ? body : {...body, account: seen.account, symbol: seen.symbol, side};
}
form.onsubmit = async (event) => {
  event.preventDefault();
  if (ticket.isSending) return;
  const about = ticket.changes, path = about ? `/v1/orders/${about.order_id}` : "/v1/orders";
  ticket.isSending = true;
  $("send").ariaDisabled = "true"; // and keeps the focus
  const isDone = await send(about ? "PATCH" : "POST", path, {body: readForm(about), about});
  if (isDone && about) endChange();
  else if (isDone) clearLegs();
  ticket.isSending = false;
  $("send").ariaDisabled = null;
};

// ---- hands
function setSide(side) {
  ticket.side = side;
  for (const one of sides) one.setAttribute("aria-pressed", one.textContent.toUpperCase() === side);
}
/** Shows the fields that go with type and time. */
function fit() {
  const chosen = [field.ord_type.value, field.time_in_force.value];
  for (const label of form.querySelectorAll("[data-for]")) {
    label.hidden = !label.dataset.for.split(" ").some((word) => chosen.includes(word));
    label.hidden ||= Boolean(ticket.changes && label.closest("#legs")); // A change cannot add legs.
    label.querySelector("input, select").disabled = label.hidden;
  }
  $("near").hidden = !hasPrice();
}
/** The prices of the legs belong to one order, and must not be attached to the next one unnoticed. */
const clearLegs = () => (field.take_profit.value = field.stop_loss.value = "");
const lock = (isFixed) => [field.ord_type, field.time_in_force, ...sides].forEach((one) => (one.disabled = isFixed));
/** Nothing is changed any more; `isTouched` is false where even the price is another instrument's. */
export function endChange(isTouched = true) {
  Object.assign(ticket, {changes: null, isTouched});
  if (!isTouched) clearLegs();
  lock(false);
  fit();
}
function beginChange(order) {
  if (order.symbol !== seen.symbol) lookAt({symbol: ($("symbol").value = order.symbol)});
  Object.assign(ticket, {changes: order, told: null, isTouched: true});
  setSide(order.side === "BUY" ? "BUY" : "SELL");
  field.ord_type.value = order.ord_type;
  field.time_in_force.value = order.time_in_force;
  fit();
  for (const name of CHANGES) field[name].value = order[name] ?? "";
  lock(true);
  location.hash = "market";
  field.order_qty.select();
  tell(`Changing order ${order.order_id}`, "Press Escape to discard the change");
}
/** Change and Cancel in a table of orders. */
export function onOrders(table) {
  table.addEventListener("click", ({target}) => {
    const about = seen.orders.get(target.closest("tr")?.dataset.key);
    if (!about || target.tagName !== "BUTTON" || target.ariaDisabled) return;
    if (target.textContent === "Change") beginChange(about);
    else send("DELETE", `/v1/orders/${about.order_id}`, {about});
  });
}
export function cancelAll(symbol) {
  const done = ({canceled}) => tell(`${canceled} orders canceled`);
  call("POST", "/v1/orders/cancel", {account: seen.account, symbol}).then(done, tellRefusal);
}
export function escape() {
  if (ticket.changes) tell("Change discarded");
  endChange();
}
export function beginOrder(side) {
  if (!ticket.changes) setSide(side);
  field.order_qty.select();
}
export function setPrice(text) {
  if (text && hasPrice()) field.price.value = text;
  ticket.isTouched ||= Boolean(text);
  paintTicket();
}
for (const one of [$("ladder"), field.price])
  one.addEventListener("keydown", (event) => {
    if (!/^Arrow(Up|Down)$/.test(event.key)) return;
    event.preventDefault();
    const from = inUnits(field.price.value) || inUnits(instrument().last_price);
    setPrice(asText(nextTick(from, event.key === "ArrowUp")));
  });
$("near").onclick = ({target}) => {
  const [bid, ask] = [seen.bids, seen.asks].map(([best]) => best && inUnits(best[0]));
  const found = {Bid: bid, Mid: bid && ask && onTick((bid + ask) / 2n), Ask: ask}[target.textContent];
  if (found) setPrice(asText(found));
};
for (const one of sides) one.onclick = () => setSide(one.textContent.toUpperCase());
form.addEventListener("input", () => {
  ticket.isTouched = true;
  fit();
  paintTicket();
});
fit();
