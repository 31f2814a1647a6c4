// Loads what the stream does not deliver: reference data, and whatever preceded a subscription.
// A response is discarded if the user has selected something else in the meantime.
import {call, persist, readAll} from "./api.js";
import {decimalsOf, sum} from "./numbers.js";
import {isOpen, state, storeFill, storeOrder} from "./state.js";

export const TRADES_MAX = 500;
const DAY_MINUTES = 1440;

const instrumentPath = (symbol) => `/v1/instruments/${encodeURIComponent(symbol)}`;
const compactDate = (day) => day.replaceAll("-", "");

/** Load in the background. After a permanent error, the page stays without that data. */
export const keepTrying = (load) => persist(load).catch(() => {});

export async function loadUser() {
  const [me, {accounts}] = await Promise.all([call("GET", "/v1/me"), call("GET", "/v1/accounts")]);
  Object.assign(state, {me, accounts});
}

let instrumentLoads = 0;

/** The stream follows only one instrument, and no event reports a listing or a corrected price. */
export async function loadInstruments() {
  const number = ++instrumentLoads;
  const requestedAt = performance.now();
  const {instruments} = await call("GET", "/v1/instruments");
  if (number !== instrumentLoads && state.instruments.size) return;
  const loaded = new Map();
  for (const row of instruments) {
    const digits = Math.max(...row.ticks.map(({tick}) => decimalsOf(tick)));
    const {streamed = {}} = state.instruments.get(row.symbol) ?? {};
    for (const [name, {value, at}] of Object.entries(streamed)) {
      if (at > requestedAt) row[name] = value; // An event has overtaken the response.
    }
    loaded.set(row.symbol, {...row, digits});
  }
  const [before, now] = [state.instruments, loaded].map((rows) => rows.get(state.symbol)?.last_price);
  state.instruments = loaded;
  if (before && before !== now) keepTrying(loadDayBar); // A split changes it without a trade.
}

/** Set a field of the selected instrument from an event. */
export function updateInstrument(name, value) {
  const row = state.instruments.get(state.symbol);
  if (!row) return;
  row[name] = value;
  row.streamed = {...row.streamed, [name]: {value, at: performance.now()}};
}

export async function loadOrders() {
  const {account, orders, cluster} = state;
  if (!account) return;
  const today = cluster?.trading_date ?? (await call("GET", "/v1/cluster")).trading_date;
  const firstToday = new URLSearchParams({account, trading_date: today, limit: 1});
  const [loadedOrders, fills] = await Promise.all(
    ["orders", "executions"].map((name) => readAll(name, {account})),
  );
  const [first] = +today ? (await call("GET", `/v1/executions?${firstToday}`)).executions : [];
  if (orders !== state.orders) return;
  loadedOrders.forEach(storeOrder);
  fills.forEach(storeFill);
  state.firstFillToday = first ? +first.seq : Number(fills.at(-1)?.seq ?? 0) + 1;
  state.hasOrders = true;
}

/** No event reports the move of a trailing stop. */
export async function loadTrailingStops() {
  const isTrailing = (order) => isOpen(order) && order.ord_type.startsWith("TRAILING");
  if (![...state.orders.values()].some(isTrailing)) return;
  (await readAll("orders", {account: state.account, open: true})).forEach(storeOrder);
}

export async function loadTrades() {
  const {symbol, trades: received} = state;
  const {trades} = await call("GET", `${instrumentPath(symbol)}/trades?limit=${TRADES_MAX}`);
  if (received !== state.trades) return;
  const known = new Set(received.map((trade) => trade.seq));
  received.push(...trades.filter((trade) => !known.has(trade.seq)));
  received.sort((one, other) => other.seq - one.seq);
  await loadBars();
}

export function fetchBars(symbol, minutes, day = "", options = {}) {
  const query = new URLSearchParams({minutes, ...options, ...(day && {trading_date: compactDate(day)})});
  return call("GET", `${instrumentPath(symbol)}/bars?${query}`);
}

let barLoads = 0;

export async function loadBars() {
  keepTrying(loadDayBar);
  const number = ++barLoads;
  const {account, symbol, minutes, day} = state;
  const {bars, seq} = await fetchBars(symbol, minutes, day);
  const query = {account, symbol, trading_date: compactDate(day)};
  const chartFills = day && account ? await readAll("executions", query) : [];
  if (number !== barLoads || symbol !== state.symbol) return;
  Object.assign(state, {bars, chartFills, barsSeq: Number(seq)});
  state.trades.toReversed().forEach(addToBars);
}

let dayBarLoads = 0;

/** A gateway without the reporting database cannot adjust an instrument that has been split. */
export async function loadDayBar() {
  const number = ++dayBarLoads;
  const {symbol, day} = state;
  let isUnadjusted = false;
  const {bars, seq} = await fetchBars(symbol, DAY_MINUTES, day, {adjusted: true}).catch((error) => {
    if (error.code !== "NOT_OFFERED") throw error;
    isUnadjusted = true;
    return fetchBars(symbol, DAY_MINUTES, day);
  });
  if (number !== dayBarLoads || symbol !== state.symbol) return;
  Object.assign(state, {dayBar: bars[0] ?? null, dayBarSeq: Number(seq), isUnadjusted});
  state.trades.toReversed().forEach(addToDayBar);
}

/** Add a trade to the headline's figures, unless they already include it. */
export function addToDayBar({seq, price, qty}) {
  if (state.day || state.dayBarSeq === null || +seq <= state.dayBarSeq) return;
  state.dayBar ??= {open: price, high: price, low: price, qty: "0"};
  addToBar(state.dayBar, price, qty);
}

/** Add a trade to today's candles, unless they already include it. */
export function addToBars({seq, time, price, qty}) {
  if (state.day || state.barsSeq === null || +seq <= state.barsSeq) return;
  const length = state.minutes * 60000;
  const start = Math.floor(Date.parse(time) / length) * length;
  const bar = state.bars.at(-1);
  if (!bar || Date.parse(bar.time) < start) {
    const prices = {open: price, high: price, low: price, close: price};
    state.bars.push({time: new Date(start).toISOString(), ...prices, qty});
    return;
  }
  addToBar(bar, price, qty);
}

function addToBar(bar, price, qty) {
  if (+price > +bar.high) bar.high = price;
  if (+price < +bar.low) bar.low = price;
  Object.assign(bar, {close: price, qty: sum(bar.qty, qty)});
}
