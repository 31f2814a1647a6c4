// What the console knows about the venue. Requests and the stream write it, and the pages read it
// each time that they are painted. A message therefore never touches the document itself.

export const state = {
  me: null, // The user's name and roles.
  accounts: {}, // The user's permissions, by account.
  instruments: new Map(), // By symbol. Read the phase and prices of any but the selected one with `quote`.
  cluster: null,
  clusterAt: Date.now(), // The time at which `cluster` arrived, or at which the page was opened.
  directory: null, // The venue's users, accounts and settings. Only the Admin page loads it.
  changes: null, // Values that change with the data of the Admin page, or null without the feed.
  spreadMs: 0, // The time over which the gateway's consoles should spread a load that all of them need.
  heardAt: Date.now(), // The time of the last stream message.
  latencies: [], // The latest order requests, each as its time and its latency in milliseconds.

  account: "", // This and `symbol` are the user's selection.
  symbol: "",
  minutes: 1, // The length of a candle.

  ...emptyAccount(),
  ...emptyMarket(),
};

/** The state of the selected account before anything has been loaded. */
export function emptyAccount() {
  return {
    holdings: null, // Cash, positions and limits.
    orders: new Map(), // By order ID.
    fills: new Map(), // By execution ID.
    hasOrders: false, // Whether all orders and fills have been loaded.
    firstFillToday: Infinity, // The sequence number from which fills belong to this trading day.
  };
}

/** The state of the selected instrument before anything has been loaded. */
export function emptyMarket() {
  return {
    hasBook: false,
    bids: [], // Each level is a price and a quantity, and the best level comes first.
    asks: [],
    indicative: null, // The result that an auction would have now.
    trades: [], // The newest first.
    ...emptyChart(),
    dayBar: null, // One bar for the trading day, adjusted for that day's splits.
    dayBarSeq: null, // The last market event that `dayBar` includes.
    isUnadjusted: false, // Whether the gateway could not adjust `dayBar`.
  };
}

/** The state of the chart before anything has been loaded. */
export function emptyChart() {
  return {
    bars: [], // The oldest first.
    barsSeq: null, // The last market event that `bars` includes.
    barsBefore: null, // The start of the loaded period, or null if there are no earlier bars.
    barsSince: null, // The time before which the gateway lacks trades, if it does.
    barsZone: "UTC", // The time zone in which daily bars begin.
    areBarsAdjusted: true, // Whether the gateway could adjust `bars` for splits.
    barsProblem: "", // The reason why the last request for bars failed.
  };
}

const UNKNOWN_INSTRUMENT = {
  digits: 2, price_digits: 4, qty_digits: 0, lot_size: "1", ticks: [], currency: "", phase: "",
};
const NO_POSITION = {qty: "0", cost: "0", realised: "0", unrealised: "0", open_sell_qty: "0"};
const SILENT_MS = 3000;

/** The number of closed orders, and of fills, that the gateway keeps for an account. */
export const HISTORY_MAX = 10000;

export const instrument = (symbol = state.symbol) =>
  state.instruments.get(symbol) ?? UNKNOWN_INSTRUMENT;

/** The time at which each symbol's quote was last read. */
export const quoteUses = new Map();

/** An instrument whose phase and prices stay current while it is painted. They are empty at first. */
export function quote(symbol) {
  quoteUses.set(symbol, performance.now());
  return instrument(symbol);
}

/** A text that changes with every event of the venue. */
export const lastEvent = () => Object.values(state.cluster?.nodes ?? {}).join();

export const position = (symbol = state.symbol) =>
  state.holdings?.positions.find((row) => row.symbol === symbol) ?? NO_POSITION;

/** The account's cash in the currency of the selected instrument. */
export function balance() {
  const found = state.holdings?.balances.find((row) => row.currency === instrument().currency);
  return found ?? {cash: "0", hold: "0"};
}

export const may = (permission) => (state.accounts[state.account] ?? []).includes(permission);
export const isOpen = (order) => order.leaves_qty !== "0";
export const isUntriggered = (order) => order.ord_type.includes("STOP") && !order.is_triggered;
export const openOrders = () => [...state.orders.values()].filter(isOpen);

/** Whether the instrument collects orders without matching them, so that its book can be crossed. */
export const isCollecting = (phase = instrument().phase) => /PRE_OPEN|AUCTION/.test(phase);

/** Whether the gateway has stopped reporting on the nodes, so that their state is unknown. */
export const isClusterUnknown = () => Date.now() - Math.max(state.clusterAt, state.heardAt) > SILENT_MS;

/** The time since which the data may be out of date, or 0 if it is current. */
export function staleSince() {
  if (Date.now() - state.heardAt > SILENT_MS) return state.heardAt;
  const silences = (state.cluster?.members ?? []).map((node) => node.silent_ms);
  const shortest = Math.min(...silences);
  return silences.length && shortest > SILENT_MS ? Date.now() - shortest : 0;
}

/** Store an order of the selected account, unless a later state of it is known. */
export function storeOrder(received) {
  // A rejected order has no order ID.
  const order = received.order_id === "0" ? {...received, order_id: `rejected ${received.seq}`} : received;
  const known = state.orders.get(order.order_id);
  if (order.account !== state.account || (known && +known.seq > +order.seq)) return order;
  state.orders.set(order.order_id, order);
  if (!known && state.orders.size % 1000 === 0) forgetOldOrders();
  return order;
}

function forgetOldOrders() {
  const closed = [...state.orders.values()].filter((order) => !isOpen(order));
  closed.sort((one, other) => other.seq - one.seq);
  for (const order of closed.slice(HISTORY_MAX)) state.orders.delete(order.order_id);
}

/** Store a fill of the selected account. A bust is final, whatever arrives after it. */
export function storeFill(fill) {
  const wasBusted = state.fills.get(fill.exec_id)?.is_busted;
  state.fills.set(fill.exec_id, wasBusted ? {...fill, is_busted: true} : fill);
  if (state.fills.size < HISTORY_MAX + 1000) return;
  const newest = [...state.fills.values()].sort((one, other) => other.seq - one.seq);
  for (const old of newest.slice(HISTORY_MAX)) state.fills.delete(old.exec_id);
}

/** The fills of this trading day that have not been busted. */
export const fillsToday = () =>
  [...state.fills.values()].filter((fill) => +fill.seq >= state.firstFillToday && !fill.is_busted);
