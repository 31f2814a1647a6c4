// The order ticket. Its button names the request that it would send, and sends exactly that one.
// Incoming data never changes what the ticket contains, and a new selection clears it.
import {newClientOrderId} from "../api.js";
import {cancelObstacles, forgetCancels, listOrders, obstacles, unprotectedWarning} from "./closing.js";
import {leaveFocusBehind} from "../focus.js";
import {misplacedByChange, misplacedLeg} from "./legs.js";
import {absolute, counted, decimal, grouped, money, units} from "../numbers.js";
import {available, orderValue, preview} from "../preview.js";
import {asText, inUnits, nextTick, onTick, price} from "../prices.js";
import {notify, paintOutcomes, sendOrder, withdrawNotice} from "../requests.js";
import {$, make, put, show} from "../rows.js";
import {onSelectionChange, select} from "../selection.js";
import {instrument, isOpen, may, position, state} from "../state.js";
import {
  arrange, CHANGEABLE, contents, currentSide, fields, form, read, setSide, sideButtons, TRAILS,
  write,
} from "./ticket_form.js";
import {localText} from "../venue_time.js";
import {describeOrder, sideClass} from "../words.js";

const REPEAT_MS = 500; // An unedited ticket that is sent again within this time is a double press.
const button = $("send");
const caveat = make("small", "", {id: "caveat", className: "soft"});
$("forecast").closest("dl").after(caveat);

let change = null; // The order that is being changed, and the ticket's earlier contents.
let closing = null; // The position that the ticket would close, until its side or quantity is edited.
let closingNotice = null;
let needsPrice = true; // Whether the price still has to be filled in from the book.
let isSending = false;
let lastSent = {at: -Infinity, contents: ""};
let pressedLabel = null; // The button's text when the pointer went down on it.

const withoutEmpty = (values) =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== null));

/** Returns the `order` as it would be, with the request's `body` and `label`, or a `problem`. */
function draft() {
  if (!state.account) return {problem: "You have no account to trade."};
  if (!may("ENTER")) return {problem: "You may not trade this account."};
  const {values, problem} = read();
  if (change) return draftChange(values, problem);
  if (closing !== null && position().qty !== closing) {
    return {problem: "The position has changed. Press Close again, or enter a quantity."};
  }
  if (problem) return {problem};
  const {account, symbol} = state;
  const order = {...withoutEmpty(values), account, symbol, side: currentSide()};
  const misplaced = misplacedLeg(order);
  if (misplaced) return {problem: misplaced};
  return closing === null ? {order, body: order, label: describeOrder(order)} : draftClose(order);
}

/** A Close also has the orders that it `cancels`. They stay if the order is not expected to trade. */
function draftClose(order) {
  if (!state.hasOrders && +state.holdings.live_orders) return {problem: "The account's orders are not loaded."};
  const cancels = obstacles(order), label = describeOrder(order);
  if (!cancels.length) return {order, body: order, label};
  if (!may("CANCEL")) return {problem: "You may not cancel the open orders of this position."};
  const [expected] = preview(order, null, cancels);
  if (/^(rejected|canceled)/.test(expected)) return {problem: `The position keeps its orders, because this one would be ${expected}.`};
  return {order, body: order, cancels, label: `Cancel ${counted(cancels.length, "order")}, then ${label.replace(/^./, (first) => first.toLowerCase())}`};
}

function draftChange(values, problem) {
  const original = change.order;
  const current = state.orders.get(original.order_id) ?? original;
  const name = `Order ${original.order_id}`;
  if (!isOpen(current)) return {problem: `${name} has ended. Discard the change.`};
  const moves = original.ord_type.startsWith("TRAILING") ? ["price", "stop_price"] : [];
  const fixed = ["ord_type", ...CHANGEABLE].filter((field) => !moves.includes(field));
  if (fixed.some((field) => current[field] !== original[field])) {
    return {problem: `${name} was changed elsewhere. Discard the change.`};
  }
  if (problem) return {problem};
  if (units(values.order_qty) <= units(current.cum_qty) && current.cum_qty !== "0") {
    return {problem: `${grouped(current.cum_qty)} are already filled. Enter a larger total, or cancel the order.`};
  }
  const body = {};
  for (const [field, value] of Object.entries(values)) {
    const before = field === "min_qty" ? null : original[field]; // It applies to one entry only.
    const isSame = field === "expire_at"
      ? before && localText(value) === localText(before) // The ticket cannot tell the two times of a repeated hour apart.
      : units(value) === units(before);
    if (value === null && TRAILS.includes(field)) continue; // The other field replaces this one.
    if (!isSame) body[field] = value ?? "0";
  }
  if (!Object.keys(body).length) return {problem: "Edit a field to change the order."};
  const edited = Object.fromEntries(Object.keys(body).map((field) => [field, values[field]]));
  const order = {...current, min_qty: null, ...edited};
  for (const field of TRAILS) order[field] = values[field];
  if (fields.price.disabled) order.price = null;
  const misplaced = (body.price || body.stop_price) && misplacedByChange(order);
  if (misplaced) return {problem: misplaced};
  const subject = `Change order ${order.order_id} to ${order.side === "BUY" ? "buy" : "sell"}`;
  const label = describeOrder(order, `${subject} ${grouped(order.order_qty)} ${order.symbol}`);
  return {order, body, label, replaced: current};
}

function suggestPrice() {
  if (!needsPrice || !state.hasBook || !instrument().phase || document.activeElement === fields.price) return;
  needsPrice = false;
  const [best] = currentSide() === "BUY" ? state.bids : state.asks;
  const suggested = best?.[0] ?? instrument().last_price ?? instrument().reference_price;
  if (suggested && !fields.price.value) fields.price.value = asText(onTick(inUnits(suggested)));
}

export function paintTicket() {
  suggestPrice();
  arrange(Boolean(change), may("ENTER"));
  const {order, label, problem, replaced, cancels} = draft();
  const side = currentSide();
  put(button, problem ?? label, problem ? "unready" : sideClass({side}));
  button.ariaDisabled = problem || isSending ? "true" : null;
  button.dataset.account = !problem && Object.keys(state.accounts).length > 1 ? state.account : "";
  const value = order && orderValue(order);
  put($("cost"), value ? `${order.price ? "" : "about "}${money(value)}` : "");
  const [expected, unknowns = ""] = order ? preview(order, replaced, cancels) : [""];
  put($("forecast"), cancels ? `cancels ${listOrders(cancels)}. Then: ${expected}` : expected, expected.startsWith("rejected") ? "warn" : "");
  put(caveat, unknowns);
  put($("available"), available(side));
  $("discard").hidden = !change;
  show("unprotected", isSending ? "" : unprotectedWarning());
  paintOutcomes();
}

form.onsubmit = async (event) => {
  event.preventDefault();
  const seenLabel = pressedLabel;
  pressedLabel = null;
  const isRepeat = event.timeStamp - lastSent.at < REPEAT_MS && JSON.stringify(contents()) === lastSent.contents;
  if (isSending || isRepeat) return;
  const {body, label, problem, cancels} = draft();
  if (problem) return paintTicket();
  if (seenLabel !== null && seenLabel !== label) {
    return notify("Not sent, because the order changed while you pressed the button");
  }
  const sentChange = change;
  const isClose = closing !== null;
  // Another program finds its order by the client order ID, so only the console's own are renamed.
  const mayRename = !change || change.order.client_order_id?.startsWith("page-");
  const identified = mayRename ? {...body, client_order_id: newClientOrderId()} : body;
  const sentContents = JSON.stringify(contents());
  isSending = true;
  paintTicket();
  const isClear = !cancels || (await cancelObstacles(body, closing, cancels));
  const tookEffect = isClear && (await sendOrder(cancels ? describeOrder(body) : label, identified, sentChange?.order.order_id));
  // The position on the screen can be older than the response.
  const isSent = (order) => order.client_order_id === identified.client_order_id;
  if (cancels && [...state.orders.values()].find(isSent)?.ord_status === "FILLED") forgetCancels(body);
  isSending = false;
  const hasClosed = tookEffect && isClose && closing !== null && state.symbol === body.symbol;
  if (tookEffect && sentChange && change === sentChange) endChange();
  else if (hasClosed) startAgain({side: "BUY"});
  else if (tookEffect && !sentChange && JSON.stringify(contents()) === sentContents) {
    // The legs belong to that one order, and another Enter must not repeat it without them.
    if (body.take_profit || body.stop_loss) leaveFocusBehind(form);
    fields.take_profit.value = fields.stop_loss.value = "";
  }
  // After a change the ticket holds a new order, so the pause starts when the user can see that.
  const at = (tookEffect && sentChange) || hasClosed ? performance.now() : event.timeStamp;
  lastSent = {at, contents: JSON.stringify(contents())};
  paintTicket();
  $("said").scrollIntoView({block: "nearest"}); // A tall ticket scrolls.
};
button.onpointerdown = () => {
  paintTicket();
  pressedLabel = button.textContent;
};
form.addEventListener("keydown", () => (pressedLabel = null));

/** The ticket no longer closes a position, so the line below it must not say so. */
function endClosing() {
  closing = null;
  withdrawNotice(closingNotice);
}

function load(values) {
  endClosing();
  write(values);
  form.querySelector("details").open = false;
  paintTicket();
}

function endChange() {
  const {earlier} = change;
  change = null;
  needsPrice = !earlier.price;
  load(earlier);
  leaveFocusBehind(form);
}

function startAgain(values) {
  change = null;
  needsPrice = true;
  load(values);
  leaveFocusBehind(form);
}

export function discardChange() {
  if (closing !== null && !isSending) startAgain({side: "BUY"});
  if (!change || isSending) return;
  endChange();
  notify("Change discarded");
}

function showTicket() {
  location.hash = "market";
  dispatchEvent(new Event("hashchange")); // A hidden field cannot take the focus.
  fields.order_qty.select();
  fields.order_qty.focus();
}

export function beginChange(order) {
  select({symbol: order.symbol});
  change = {order, earlier: change?.earlier ?? (closing === null ? contents() : {})};
  needsPrice = false;
  load({
    ...order,
    side: order.side === "BUY" ? "BUY" : "SELL",
    is_short: order.side === "SELL_SHORT",
    time_in_force: order.time_in_force === "GTT" ? "GTD" : order.time_in_force,
    expire_at: order.expire_at && localText(order.expire_at),
    price: order.price && price(order.price),
    stop_price: order.stop_price && price(order.stop_price),
    min_qty: null,
  });
  form.querySelector("details").open = Boolean(order.display_qty);
  showTicket();
  notify(`Changing order ${order.order_id}`, "Press Escape to discard the change");
}

/** Prepare the market order that closes a position. Nothing is sent. */
export function beginClose(symbol) {
  select({symbol});
  const held = units(position(symbol).qty);
  change = null;
  load({side: held > 0n ? "SELL" : "BUY", ord_type: "MARKET", order_qty: decimal(absolute(held))});
  closing = position().qty;
  showTicket();
  closingNotice = notify(`Closing the position in ${symbol}`, "Check the order and its preview, and then send it");
}

export function beginOrder(side) {
  if (!change) setSide(side);
  endClosing();
  showTicket();
  paintTicket();
}

export function setPrice(text) {
  if (!text || fields.price.disabled) return;
  fields.price.value = text;
  needsPrice = false;
  paintTicket();
}

/** The price in the ticket, in the units of the instrument, or 0. */
export const ticketPrice = () => inUnits(read().values.price);

function stepPrice(event) {
  if (event.defaultPrevented || !/^Arrow(Up|Down)$/.test(event.key)) return;
  event.preventDefault();
  const from = ticketPrice() || inUnits(instrument().last_price ?? instrument().reference_price);
  const next = nextTick(onTick(from), event.key === "ArrowUp");
  if (next > 0n) setPrice(asText(next));
}

for (const node of [$("ladder"), fields.price]) node.addEventListener("keydown", stepPrice);
$("near").onclick = ({target}) => {
  const [bid, ask] = [state.bids, state.asks].map(([best]) => best && inUnits(best[0]));
  const chosen = {Bid: bid, Mid: bid && ask && onTick((bid + ask) / 2n), Ask: ask}[target.textContent];
  if (chosen) setPrice(asText(chosen));
};
for (const sideButton of sideButtons) {
  sideButton.onclick = () => {
    setSide(sideButton.value);
    endClosing();
    paintTicket();
  };
}
$("discard").onclick = discardChange;
form.addEventListener("input", ({target}) => {
  needsPrice &&= target !== fields.price;
  if (target === fields.order_qty) endClosing();
  paintTicket();
});
onSelectionChange(() => startAgain({}));
