// Reports the user's orders, changes and cancels, which submissions.js sends and settles.
import {counted, grouped} from "./numbers.js";
import {averagePrice, price} from "./prices.js";
import {make} from "./rows.js";
import {isOpen, isUntriggered, openOrders, state, storeOrder} from "./state.js";
import {lastOrderEvent} from "./stream.js";
import {describeFailure, settle, submit, takeUnsettled} from "./submissions.js";
import {clock} from "./venue_time.js";
import {cancelCause, inWords, pastVerb, sideClass, verb} from "./words.js";

const PAGE = "trading";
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

function end(outcome, result) {
  Object.assign(outcome, {message: null, isSettled: true}, result);
  const isUneventful = result.order && !outcome.wasUnknown;
  if (isUneventful && outcome !== outcomes[0]) outcomes = outcomes.filter((one) => one !== outcome);
  paintOutcomes();
}

export function notify(headline, detail = "") {
  const notice = begin();
  end(notice, {message: [headline, detail]});
  return notice;
}

/** Remove a result of `notify` that is no longer true. */
export function withdrawNotice(notice) {
  outcomes = outcomes.filter((one) => one !== notice);
}

function describeRejection({message, code, reason, ...figures}) {
  const measured = Object.entries(FIGURES)
    .filter(([name]) => figures[name] && reason?.startsWith("INSUFFICIENT"))
    .map(([name, label]) => `${label} ${grouped(figures[name])}`);
  const sentence = message.replace(/^[a-z](?=[a-z]* )/, (first) => first.toUpperCase());
  return [`Rejected. ${sentence}`, [reason ?? code, ...measured].filter(Boolean).join(", ")];
}

/** Turn an outcome of submissions.js into a report. */
function reportOf(request, outcome, latency) {
  const {method, what, count} = request, {response, rejection, isRepeat, wasUnknown} = outcome;
  if (rejection) {
    const [headline, detail] = describeRejection(rejection);
    return {message: [headline, wasUnknown ? `${what}: ${detail}` : detail, "warn"]};
  }
  if (!response) return {message: [...describeFailure(request, outcome), "warn"]};
  if (!response.order_id) {
    // A browser repeats a request whose connection broke, and the repeat finds nothing to cancel.
    const isCounted = response.canceled >= count;
    return {message: [isCounted ? `${counted(response.canceled, "order")} canceled` : "The orders are no longer open", what]};
  }
  const how = wasUnknown ? "confirmed after a missing response" : `acknowledged in ${latency.toFixed(1)} ms`;
  const note = `${method === "PATCH" ? "change " : ""}${how}${isRepeat ? " as a repeat, with no second effect" : ""}`;
  return {order: storeOrder(response), note};
}

/** Show a request until `decide`, which is `submit` or `settle`, has its outcome. Returns the final report. */
async function follow(request, decide) {
  const shown = begin("Sent", request.what);
  const [sentAt, started] = [Date.now(), performance.now()];
  const outcome = await decide(request, (notice) => {
    Object.assign(shown, {message: [...notice, "warn"], wasUnknown: true});
    paintOutcomes();
  });
  const latency = performance.now() - started;
  if (outcome.response && !outcome.wasUnknown) state.latencies = [...state.latencies.slice(-LATENCIES_MAX), [sentAt, latency]];
  const report = reportOf(request, outcome, latency);
  end(shown, report);
  return report;
}

const send = (request) => follow({...request, page: PAGE}, submit);

/** Ask for the outcomes that were unknown when the page was reloaded. */
export function resumeRequests() {
  for (const request of takeUnsettled(PAGE)) follow(request, settle);
}

/** `before` marks the place in the order's history after which the request's own event would be. */
function aboutOrder(orderId) {
  const before = {orderSeq: state.orders.get(orderId)?.seq, channelSeq: lastOrderEvent(), time: state.cluster?.time ?? ""};
  return {path: `/v1/orders/${orderId}`, before};
}

/** Send a new order, or the change of the order with `orderId`. Returns whether it took effect. */
export async function sendOrder(what, body, orderId) {
  const target = orderId ? {method: "PATCH", ...aboutOrder(orderId)} : {method: "POST", path: "/v1/orders"};
  return Boolean((await send({...target, body, what})).order);
}

export const cancelOrder = ({order_id: orderId}) =>
  send({method: "DELETE", ...aboutOrder(orderId), what: `Cancel order ${orderId}`});

/** Cancel the open orders of an account, in all instruments or in one. The page has `count` of them. */
export function cancelAll(what, account, symbol, count) {
  const body = {account, ...(symbol && {symbol})};
  const lastOrderId = openOrders().reduce((last, order) => Math.max(last, order.order_id), 0);
  return send({method: "POST", path: "/v1/orders/cancel", body, what, count, lastOrderId});
}

function standing(order) {
  if (!isOpen(order)) {
    const ended = order.ord_status === "EXPIRED" ? "has expired" : `was ${inWords(order.ord_status)}`;
    return order.reason ? `${ended}: ${cancelCause(order.reason)}` : ended;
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
