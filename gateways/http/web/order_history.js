// The events of an order, as lines of text. The nodes keep the events of two trading days, so the
// history of an older order comes from the reporting database.
import {call} from "./api.js";
import {grouped, money} from "./numbers.js";
import {price} from "./prices.js";
import {isOpen, state} from "./state.js";
import {cancelCause, inWords, pricing} from "./words.js";

const PAGE_ROWS = 10000;
const RESTATEMENTS = {
  DISPLAY: "Displayed anew", // An iceberg shows its next part, or a new day has begun.
  DIVIDEND: "Lowered for a dividend",
  ELECTED: "Triggered",
  PRICE: "Repriced by its peg",
  PROTECTED: "Limited to its protection price",
  RELEASED: "Released",
  SPLIT: "Adjusted for a split",
};

// Each function takes a step: `terms` is a text about the order's prices, and `traded` one about a fill.
const EVENTS = {
  ACCEPTED: ({qty, terms, isDormant}) => `Accepted${isDormant ? " as dormant" : ""}: ${grouped(qty)} ${terms}`,
  REPLACED: ({qty, open, terms}) => `Changed to ${qty ? grouped(qty) : `${grouped(open)} open`} ${terms}`,
  EXECUTED: ({traded, fee}) => `Filled ${traded}${+fee ? `, fee ${money(fee)}` : ""}`,
  TRADE_BUSTED: ({traded}) => `Fill busted: ${traded}`,
  CANCELED: ({open, cause}) => `${+open ? `Reduced to ${grouped(open)}` : "Canceled"}: ${cancelCause(cause)}`,
  RESTATED: ({open, terms, cause}) => `${RESTATEMENTS[cause] ?? "Restated"}: ${grouped(open)} open ${terms}`,
  CANCEL_REJECTED: ({cause}) => `Cancel or change rejected: ${inWords(cause)}`,
};

const line = (event, step, time, seq) => ({text: (EVENTS[event]?.(step) ?? inWords(event)).trim(), time, seq});
const trade = (qty, at, symbol) => `${grouped(qty)} at ${grouped(price(at, symbol))}`;

/** Return the `lines` of an order's history, each with a `text`, `time` and `seq`, and a `gap` if any is missing. */
export async function loadHistory(order) {
  if (order.ord_status === "REJECTED") return rejection(order);
  try {
    return await recentHistory(order);
  } catch (error) {
    if (!["NOT_OFFERED", "CAPACITY"].includes(error.code)) throw error;
  }
  try {
    return await storedHistory(order);
  } catch (error) {
    if (!["NOT_OFFERED", "NOT_FOUND"].includes(error.code)) throw error;
    return {lines: knownSteps(order), gap: `Other events are not available: ${error.message}`};
  }
}

/** A rejected order has one event. The list of rejections explains it, unless it has dropped the order. */
async function rejection(order) {
  const query = new URLSearchParams({account: order.account, cursor: order.seq - 1, limit: 1});
  const [found] = (await call("GET", `/v1/rejections?${query}`)).rejections;
  const detail = found?.order.seq === order.seq ? found.detail : inWords(order.reason);
  return {lines: [{text: `Rejected: ${detail}`, time: order.updated_at, seq: order.seq}]};
}

async function recentHistory({order_id: orderId, symbol}) {
  const {events} = await call("GET", `/v1/orders/${orderId}/events`);
  const lineOf = ({event, order, time, cause, last_qty: qty, last_price: at, last_fee: fee}) => line(event, {
    qty: order.order_qty, open: order.leaves_qty, terms: pricing({...order, is_triggered: false}).join(", "),
    isDormant: order.is_dormant, cause, traded: qty && trade(qty, at, symbol), fee,
  }, time, order.seq);
  return {lines: events.map(lineOf)};
}

async function storedHistory({order_id: orderId, link_id: linkId, symbol}) {
  const query = new URLSearchParams({order: orderId, partial: true, limit: PAGE_ROWS});
  const rows = [];
  let page;
  do {
    page = await call("GET", `/v1/reports/order?${query}`);
    rows.push(...page.rows);
    query.set("cursor", page.next);
  } while (page.next);
  // The report has the whole link. A row with an ID that a replace has ended names that ID.
  const link = linkId ? await call("GET", `/v1/links/${linkId}`) : {};
  const others = [link.entry, ...(link.legs ?? [])].map((one) => one?.order_id).filter((id) => id !== orderId);
  const lineOf = (row) => {
    const terms = [row.price && `at ${grouped(price(row.price, symbol))}`, row.explanation && `(${row.explanation})`];
    const step = {
      qty: row.what === "ACCEPTED" && row.quantity, open: row.open, terms: terms.filter(Boolean).join(" "),
      cause: row.reason, traded: row.price && trade(row.quantity, row.price, symbol),
    };
    const made = line(row.what, step, row.time, row.event);
    return row.order_id === orderId ? made : {...made, text: `${made.text} (order ${row.order_id})`};
  };
  const missing = page.missing_days.join(", ").replaceAll("../", "up to ").replaceAll("/", " to ");
  return {
    lines: rows.filter((row) => !others.includes(row.order_id)).map(lineOf),
    gap: missing && `The reporting database lacks these days: ${missing}`,
  };
}

/** The steps that the order itself and the account's recent fills show. */
function knownSteps(order) {
  const fillOf = (fill) => {
    const step = {traded: trade(fill.last_qty, fill.last_price, fill.symbol), fee: fill.fee};
    const made = line("EXECUTED", step, fill.time, fill.seq);
    return fill.is_busted ? {...made, text: `${made.text}, later busted`} : made;
  };
  const isCanceled = !isOpen(order) && order.reason;
  return [
    {text: "Accepted", time: order.created_at},
    {text: RESTATEMENTS.RELEASED, time: order.released_at},
    {text: RESTATEMENTS.ELECTED, time: order.triggered_at},
    ...[...state.fills.values()].filter((fill) => fill.order_id === order.order_id).map(fillOf),
    line("CANCELED", {cause: order.reason}, isCanceled && order.ended_at),
  ].filter(({time}) => time).sort((one, other) => (one.time > other.time) - (one.time < other.time));
}
