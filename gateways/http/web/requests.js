// Sends the user's orders, changes and cancels, each exactly once, and reports their outcomes.
// An outcome that is not known is shown as unknown until the venue has settled it.
import {call, isUnknown, persist, readAll} from "./api.js";
import {awaitDeadline, callWithDeadline, findOrder, isTurnedAway} from "./deadlines.js";
import {counted, grouped} from "./numbers.js";
import {averagePrice, price} from "./prices.js";
import {make} from "./rows.js";
import {isOpen, isUntriggered, state, storeOrder} from "./state.js";
import {clock} from "./venue_time.js";
import {inWords, pastVerb, sideClass, verb} from "./words.js";

const FIGURES = {needed: "required", had: "available"}; // These labels fit a lack of cash or shares.
const LATENCIES_MAX = 20;

// The newest first. Each has either a `message`, or an `order` whose present state is shown.
let outcomes = [];

/** Start a new report. An earlier one stays if the user cannot have seen its end yet. */
function begin(...message) {
  const outcome = {message, isSettled: false};
  outcomes = [outcome, ...outcomes.filter((earlier) => !earlier.isSettled)];
  paintOutcomes();
  return outcome;
}

function settle(outcome, result) {
  Object.assign(outcome, {message: null, isSettled: true}, result);
  const isUneventful = result.order && !outcome.wasUnknown;
  if (isUneventful && outcome !== outcomes[0]) outcomes = outcomes.filter((one) => one !== outcome);
  paintOutcomes();
}

export function notify(headline, detail = "") {
  const notice = begin();
  settle(notice, {message: [headline, detail]});
  return notice;
}

/** Remove a result of `notify` that is no longer true. */
export function withdrawNotice(notice) {
  outcomes = outcomes.filter((one) => one !== notice);
}

function reportUnknown(outcome, what) {
  outcome.wasUnknown = true;
  const detail = "Checking with the venue. The request is not sent again.";
  outcome.message = [`No response yet. The outcome is unknown: ${what}`, detail, "warn"];
  paintOutcomes();
}

function rejection({message, code, reason, status, ...figures}) {
  const measured = Object.entries(FIGURES)
    .filter(([name]) => figures[name] && reason?.startsWith("INSUFFICIENT"))
    .map(([name, label]) => `${label} ${grouped(figures[name])}`);
  const sentence = message.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase());
  const headline = status === 401 ? "Not sent, because your login had ended" : `Rejected. ${sentence}`;
  return {message: [headline, [reason ?? code, ...measured].filter(Boolean).join(", "), "warn"]};
}

/**
 * Send a request. `resolve` finds the outcome after a missing response, and `accept` makes the
 * report from a response. Returns the final report.
 */
async function submit(what, request, {accept, resolve}) {
  const outcome = begin("Sent", what);
  const [sentAt, started] = [Date.now(), performance.now()];
  let result;
  try {
    const response = await callWithDeadline(...request);
    const latency = performance.now() - started;
    state.latencies = [...state.latencies.slice(-LATENCIES_MAX), [sentAt, latency]];
    result = accept(response, latency);
  } catch (error) {
    // A late request can be a browser's or a proxy's repeat of a request that was in time.
    if (isUnknown(error) || isTurnedAway(error) || (error.code === "TOO_LATE" && error.deadline)) {
      reportUnknown(outcome, what);
      const stillUnknown = ({message}) => ({message: [`The outcome is unknown: ${what}`, message, "warn"]});
      result = await resolve(error.deadline).catch(stillUnknown);
      if (result.hadNoEffect && isTurnedAway(error)) result = rejection(error);
    } else result = rejection(error);
  }
  settle(outcome, result);
  return result;
}

const acceptOrder = (order, latency) =>
  ({order: storeOrder(order), note: `acknowledged in ${latency.toFixed(1)} ms`});

const noEffect = (what) => ({message: ["The request had no effect", what, "warn"], hadNoEffect: true});

async function fetchOrder(orderId) {
  return storeOrder(await persist(() => call("GET", `/v1/orders/${orderId}`)));
}

/** Send a new order, or the change of the order with `orderId`. Returns whether it took effect. */
export async function sendOrder(what, body, orderId) {
  const request = orderId ? ["PATCH", `/v1/orders/${orderId}`, body] : ["POST", "/v1/orders", body];
  const seqBefore = state.orders.get(orderId)?.seq;
  const resolve = async (deadline) => {
    if (body.client_order_id) {
      const order = await findOrder(body.client_order_id, deadline);
      return order ? {order: storeOrder(order), note: "found by its client order ID"} : noEffect(what);
    }
    await awaitDeadline(deadline);
    const order = await fetchOrder(orderId);
    const isApplied = ([name, value]) =>
      name === "expire_at" ? Date.parse(order[name]) === Date.parse(value) : +order[name] === +value;
    if (Object.entries(body).every(isApplied)) return {order, note: "found changed"};
    if (order.seq === seqBefore) return noEffect(what);
    // Another program's change may have followed this one.
    return {message: ["The request has expired, and the order now has other values", what, "warn"]};
  };
  const accept = (order, latency) => {
    const report = acceptOrder(order, latency);
    return orderId ? {...report, note: `change ${report.note}`} : report;
  };
  return Boolean((await submit(what, request, {accept, resolve})).order);
}

export function cancelOrder({order_id: orderId}) {
  const what = `Cancel order ${orderId}`;
  const resolve = async (deadline) => {
    if (isOpen(await fetchOrder(orderId))) await awaitDeadline(deadline);
    const order = await fetchOrder(orderId);
    return isOpen(order) ? noEffect(what) : {order, note: "found by its order ID"};
  };
  return submit(what, ["DELETE", `/v1/orders/${orderId}`], {accept: acceptOrder, resolve});
}

/** Cancel the open orders of an account, in all instruments or in one. The page has `count` of them. */
export function cancelAll(what, account, symbol, count) {
  const scope = {account, ...(symbol && {symbol})};
  const countOpen = async () => (await persist(() => readAll("orders", {...scope, open: true}))).length;
  // A browser repeats a request whose connection broke, and the repeat finds nothing to cancel.
  const accept = ({canceled}) =>
    ({message: [canceled < count ? "No order is open any more" : `${counted(canceled, "order")} canceled`, what]});
  const resolve = async (deadline) => {
    await awaitDeadline(deadline); // Until then, the request could also cancel the user's next order.
    const left = await countOpen();
    const headline = left ? `${counted(left, "order")} still open` : "No order is open any more";
    return {message: [headline, what, left ? "warn" : ""]};
  };
  return submit(what, ["POST", "/v1/orders/cancel", scope], {accept, resolve});
}

function standing(order) {
  if (!isOpen(order)) {
    const ended = order.ord_status === "EXPIRED" ? "has expired" : `was ${inWords(order.ord_status)}`;
    return order.reason ? `${ended}: ${inWords(order.reason)}` : ended;
  }
  if (order.is_dormant) return `waits for its ${order.link_role === "LEG" ? "entry" : "auction"}`;
  if (isUntriggered(order)) return "waits for its stop price";
  const isLimit = order.ord_type === "LIMIT" && order.price;
  return isLimit ? `is in the book at ${grouped(price(order.price, order.symbol))}` : "is in the book";
}

function describeOutcome({message, order, note}) {
  if (message) return message;
  const {cum_qty: filled, order_qty: ordered, symbol} = order;
  const isBusted = (fill) => fill.is_busted && fill.order_id === order.order_id;
  const bust = [...state.fills.values()].some(isBusted) ? ". A fill was busted" : "";
  const detail = `Order ${order.order_id} in ${order.account}, ${clock(order.updated_at)}, ${note}${bust}`;
  const color = sideClass(order);
  if (filled === "0") return [`${verb(order)} order ${standing(order)}`, detail, color];
  const traded = `${pastVerb(order)} ${grouped(filled)}`;
  const average = order.avg_price ? ` at ${grouped(averagePrice(order.avg_price, symbol))}` : "";
  if (filled === ordered) return [`${traded} ${symbol}${average}`, detail, color];
  return [`${traded} of ${grouped(ordered)} ${symbol}${average}, the rest ${standing(order)}`, detail, color];
}

/** Show the outcomes on every page from which a request can be sent. */
export function paintOutcomes() {
  for (const outcome of outcomes) {
    outcome.order &&= state.orders.get(outcome.order.order_id) ?? outcome.order;
  }
  const reports = outcomes.map(describeOutcome);
  const identity = JSON.stringify(reports);
  for (const node of document.querySelectorAll(".outcomes")) {
    if (node.dataset.identity === identity) continue;
    node.dataset.identity = identity;
    node.replaceChildren(...reports.map(([headline = "", detail = "", kind = ""]) => {
      const line = make("p", "", {className: kind});
      line.append(make("b", headline), make("span", detail));
      return line;
    }));
  }
}
