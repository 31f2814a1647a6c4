// The gateway behind this page: one login, one stream, and what they have said. Pages read `seen` when it
// is their turn; nothing that arrives touches them, and no request is sent twice.
import {sum} from "./numbers.js";

const ANSWER_MS = 8000, RENEW_MS = 300000, RETRY_MS = 5000, SILENT_MS = 3000, LAST_PRICE_MS = 5000;
const TRADES_MAX = 500, ROWS_MAX = 1000;
export const GONE_MS = 2000; // of a node that says nothing

export const seen = {
  accounts: {}, account: "", instruments: new Map(), symbol: "", // what there is, and what is looked at
  minutes: 1, day: "", bars: [], ofDay: [], // of the chart; an empty day is today, others have executions of their own
  bids: [], asks: [], trades: [], orders: new Map(), fills: new Map(), have: null, cluster: null,
  heardAt: Date.now(),
  me: null, // the user's name and roles
  asked: [], // the last requests for orders: when, and after how many ms they were answered
};
const asked = new Set(), last = {}; // channels of this connection; the last number of each, for good
let token = "", socket = null, retryMs = 200, barsSeq = null, askForLogin; // `barsSeq`: up to where the bars are known

// ---- requests
export async function call(...request) {
  return (await send(...request)).json();
}
/** The response to a request that has succeeded. `body` is an object, or text in JSON. */
export async function send(method, path, body, moreHeaders) {
  const headers = {Authorization: `Bearer ${token}`, "Content-Type": "application/json", ...moreHeaders};
  const signal = AbortSignal.timeout(ANSWER_MS), text = typeof body === "object" ? JSON.stringify(body) : body;
  const answer = await fetch(path, {method, headers, body: text, signal});
  if (answer.ok) return answer;
  const said = await answer.json();
  if (answer.status === 401) askForLogin();
  throw Object.assign(new Error(said.detail), said);
}
/** Whether nobody knows what became of a request that has failed so. The browser's own errors may have a number. */
export const isUnknown = ({code}) => typeof code !== "string" || ["OUTCOME_UNKNOWN", "INTERNAL"].includes(code);

/** A request for an order; the answer, and after how many ms it came. */
export async function request(method, path, body) {
  const began = performance.now(), at = Date.now();
  const order = await call(method, path, body), took = performance.now() - began;
  keepOrder(order);
  seen.asked = [...seen.asked.slice(-20), [at, took]];
  return {order, took};
}
/** What became of a request of that name. Asks until that is certain: 404 is, once the log is later than
    `certain_at` of the first answer. */
export async function findOrder(name, certainAt) {
  for (;;) {
    try {
      return keepOrder(await call("GET", `/v1/orders/by-client-order-id?client_order_id=${name}`));
    } catch (error) {
      if (error.certain_at) {
        if (certainAt && Date.parse(error.certain_at) - 5000 > Date.parse(certainAt)) return null;
        certainAt ??= error.certain_at;
      } else if (!isUnknown(error) && error.status !== 503 && error.status !== 401) throw error;
    }
    await new Promise((done) => setTimeout(done, 500));
  }
}

// ---- who asks
function keepToken(said) {
  token = sessionStorage.token = said.token;
}
export async function logIn(user, password) {
  keepToken(await call("POST", "/v1/tokens", {user, password}));
  await begin(askForLogin);
}
export async function begin(ask) {
  askForLogin = ask;
  token = new URLSearchParams(location.hash.slice(1)).get("token") || sessionStorage.token || "";
  if (location.hash.includes("token=")) history.replaceState(null, "", location.pathname); // it does not stay there
  if (!token) return ask();
  sessionStorage.token = token;
  keepToken(await call("POST", "/v1/tokens/renew"));
  seen.accounts = (await call("GET", "/v1/accounts")).accounts;
  await Promise.all([learnInstruments(), learnUser()]);
  lookAt({account: Object.keys(seen.accounts)[0] ?? "", symbol: [...seen.instruments.keys()][0]});
  if (socket) return null;
  setInterval(() => call("POST", "/v1/tokens/renew").then(keepToken).catch(() => {}), RENEW_MS);
  setInterval(() => refreshLastPrice().catch(() => {}), LAST_PRICE_MS);
  return connect();
}
/** No event reports a last price that the operator has set, or that a split has converted. */
async function refreshLastPrice() {
  const {symbol} = seen, instrument = seen.instruments.get(symbol);
  if (!instrument) return;
  const before = seen.trades[0];
  const {last_price: lastPrice} = await call("GET", `/v1/instruments/${encodeURIComponent(symbol)}`);
  if (seen.trades[0] === before) instrument.last_price = lastPrice; // Otherwise a trade has overtaken it.
}
export async function learnUser() {
  seen.me = await call("GET", "/v1/me");
}
async function learnInstruments() {
  for (const one of (await call("GET", "/v1/instruments")).instruments) {
    const digits = Math.max(...one.ticks.map(({tick}) => (tick.split(".")[1] ?? "").length));
    seen.instruments.set(one.symbol, {...one, digits});
  }
}
export const may = (right) => (seen.accounts[seen.account] ?? []).includes(right);

// ---- the stream goes on behind the last number, wherever the connection broke
const isOfAccount = (channel) => channel === "orders" || channel === "account";
function watch() {
  if (socket?.readyState !== WebSocket.OPEN) return; // it asks when it opens
  const {account, symbol} = seen, names = symbol ? [`market:${symbol}`, `depth:${symbol}`, "cluster"] : ["cluster"];
  if (account) names.push(`orders:${account}`, `account:${account}`);
  const ask = (op, name) => {
    const at = name.indexOf(":"), channel = at < 0 ? name : name.slice(0, at), what = name.slice(at + 1);
    const field = at < 0 ? {} : {[isOfAccount(channel) ? "account" : "symbol"]: what};
    if (op === "subscribe" && last[name]) field.after = last[name];
    socket.send(JSON.stringify({op, channel, ...field}));
  };
  for (const name of asked)
    if (!names.includes(name)) {
      asked.delete(name);
      delete last[name];
      ask("unsubscribe", name);
    }
  for (const name of names)
    if (!asked.has(name)) {
      asked.add(name);
      ask("subscribe", name);
    }
}
function connect() {
  socket = new WebSocket(`${location.origin.replace("http", "ws")}/v1/stream`, ["quorate", token]);
  asked.clear();
  socket.onopen = watch;
  socket.onclose = () => {
    setTimeout(connect, retryMs);
    retryMs = Math.min(RETRY_MS, retryMs * 2);
  };
  socket.onmessage = ({data}) => takeMessage(JSON.parse(data));
}
function takeMessage(said) {
  const {type, channel = ""} = said, what = channel.slice(channel.indexOf(":") + 1);
  seen.heardAt = Date.now();
  retryMs = 200;
  if (type === "cluster") {
    const {members, leader} = (seen.cluster = said.cluster);
    const isDead = ({name, silent_ms: ms}) => name === leader && ms > GONE_MS;
    if (members.some(isDead)) seen.cluster.leader = null; // the others have not said so
  }
  if (type === "account" && what === seen.account) seen.have = said.account;
  if (type === "depth" && what === seen.symbol) Object.assign(seen, {bids: said.bids, asks: said.asks});
  if (type === "error") {
    if (said.code === "UNKNOWN_CREDENTIALS") askForLogin();
    if (said.code !== "NOT_FOUND") return;
    for (const name in last) delete last[name]; // the gateway has no past any more: everything anew
    socket.close();
  }
  if (!/^(orders|market):/.test(channel) || ![seen.account, seen.symbol].includes(what)) return;
  if (type === "subscribed" && !last[channel]) untilDone(() => loadPast(channel.split(":")[0]));
  if (said.seq) last[channel] = said.seq;
  if (said.order) {
    keepOrder(said.order);
    if (said.event === "EXECUTED") seen.fills.set(said.exec_id, {...said.order, ...said});
  }
  const instrument = seen.instruments.get(seen.symbol);
  if (said.phase) instrument.phase = said.phase;
  if (said.event === "TRADE" || said.event === "CALL_TRADE") {
    instrument.last_price = said.price;
    seen.trades.unshift(said);
    if (seen.trades.length > TRADES_MAX) seen.trades.length = TRADES_MAX;
    if (!seen.day && barsSeq !== null) addToBars(said);
  }
  if (said.event === "TRADE_BUSTED") {
    if (said.last_price) instrument.last_price = said.last_price === "0" ? null : said.last_price;
    untilDone(loadBars);
  }
}
/** An order as it stands, if that is newer. What ended first goes first. */
function keepOrder(order) {
  const known = seen.orders.get(order.order_id);
  if (order.account !== seen.account || (known && +known.seq > +order.seq)) return order;
  seen.orders.set(order.order_id, order);
  if (seen.orders.size > 2 * ROWS_MAX)
    for (const [id, one] of seen.orders) if (one.leaves_qty === "0" && seen.orders.delete(id)) break;
  return order;
}

// ---- what was there before
/** Again, as long as nobody answers. */
export async function untilDone(work) {
  await work().catch((error) => (isUnknown(error) || error.status === 503) && setTimeout(untilDone, 1000, work));
}
async function loadPast(channel) {
  if (channel === "market") {
    const path = `/v1/instruments/${encodeURIComponent(seen.symbol)}/trades?limit=${TRADES_MAX}`, {symbol} = seen;
    const {trades} = await call("GET", path);
    const known = new Set(seen.trades.map((one) => one.seq));
    if (symbol === seen.symbol) seen.trades.push(...trades.reverse().filter((one) => !known.has(one.seq)));
    return loadBars();
  }
  for (const more of ["&open=true", ""]) (await newest("orders", more)).reverse().forEach(keepOrder);
  for (const one of (await newest("executions")).reverse())
    if (one.account === seen.account && !seen.fills.has(one.exec_id)) seen.fills.set(one.exec_id, one);
}
/** Of the account, the newest first. */
async function newest(what, more = "") {
  const query = `account=${encodeURIComponent(seen.account)}&newest_first=true&limit=${ROWS_MAX}${more}`;
  return (await call("GET", `/v1/${what}?${query}`))[what];
}
const onDay = (day) => day && `&trading_date=${day.replaceAll("-", "")}`;
export const bars = (symbol, minutes, day = "") =>
  call("GET", `/v1/instruments/${encodeURIComponent(symbol)}/bars?minutes=${minutes}${onDay(day)}`);
export async function loadBars() {
  const {account, symbol, minutes, day} = seen, found = await bars(symbol, minutes, day);
  const ofDay = day && account ? await newest("executions", `${onDay(day)}&symbol=${encodeURIComponent(symbol)}`) : [];
  if ([account, symbol, minutes, day].join() !== [seen.account, seen.symbol, seen.minutes, seen.day].join()) return;
  barsSeq = Number(found.seq);
  Object.assign(seen, {bars: found.bars, ofDay});
  if (!day) seen.trades.filter((one) => +one.seq > barsSeq).reverse().forEach(addToBars);
}
function addToBars({time, price, qty}) {
  const length = seen.minutes * 60000, bar = seen.bars.at(-1), begins = Math.floor(Date.parse(time) / length) * length;
  if (!bar || Date.parse(bar.time) < begins) {
    const start = new Date(begins).toISOString();
    return seen.bars.push({time: start, open: price, high: price, low: price, close: price, qty});
  }
  if (+price > +bar.high) bar.high = price;
  if (+price < +bar.low) bar.low = price;
  return Object.assign(bar, {close: price, qty: sum(bar.qty, qty)});
}

// ---- what is looked at
export function lookAt({account = seen.account, symbol = seen.symbol}) {
  if (account !== seen.account) {
    Object.assign(seen, {account, orders: new Map(), fills: new Map(), have: null});
    if (seen.day) untilDone(loadBars);
  }
  if (symbol !== seen.symbol) {
    Object.assign(seen, {symbol, bids: [], asks: [], trades: [], bars: []});
    barsSeq = null;
  }
  watch();
}
/** Since when nothing was heard that could be true still; 0: it is. */
export function silentSince() {
  const nodes = Math.min(...(seen.cluster?.members ?? []).map((one) => one.silent_ms), Infinity);
  if (Date.now() - seen.heardAt > SILENT_MS) return seen.heardAt;
  return nodes > SILENT_MS && nodes < Infinity ? Date.now() - nodes : 0;
}
