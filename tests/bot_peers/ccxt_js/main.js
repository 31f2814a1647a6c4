// Takes orders through their whole life with ccxt, and prints what the library reports.
//
// Start it only with `oms run-bot`, because ccxt has the real exchange's addresses built in.
import ccxt from "ccxt";

const SYMBOL = "LTC/USDT";
const TIMEOUT_MS = 60_000;
const { QUORATE_VENUE, QUORATE_KEY_ID, QUORATE_SECRET } = process.env;
if (!QUORATE_VENUE) throw new Error("start this program with `oms run-bot`");

const exchange = new ccxt.pro.binance({ apiKey: QUORATE_KEY_ID, secret: QUORATE_SECRET });
exchange.urls.api = JSON.parse(
  JSON.stringify(exchange.urls.api)
    .replace(/"wss?:\/\/[^/"]+/g, `"ws://${QUORATE_VENUE}/binance/stream`)
    .replace(/"https?:\/\/[^/"]+/g, `"http://${QUORATE_VENUE}/binance`),
);
await exchange.loadHttpProxyAgent(); // ccxt needs this for WebSockets without TLS.

const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Calls a `watch` method again and again, and returns the list to which its results are added.
function collect(watch) {
  const events = [];
  (async () => {
    for (;;) events.push(...(await watch()));
  })();
  return events;
}

async function waitFor(events, isWanted) {
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(20)) {
    const found = events.find(isWanted);
    if (found) return found;
  }
  throw new Error(`no event with ${isWanted} is among ${JSON.stringify(events)}`);
}

function printOrder(label, order) {
  console.log(label, order.clientOrderId, order.type, order.status, order.filled);
}

function buy(clientOrderId, type, amount, price, more = {}) {
  return exchange.createOrder(SYMBOL, type, "buy", amount, price, { clientOrderId, ...more });
}

await exchange.loadMarkets();
const market = exchange.market(SYMBOL);
console.log("pair", market.base, market.quote, market.active);
console.log("tick", market.precision.price, "step", market.precision.amount);
const fees = await exchange.fetchTradingFee(SYMBOL);
console.log("fees", fees.maker, fees.taker);

const book = await exchange.fetchOrderBook(SYMBOL);
console.log("book", book.bids[0][0], book.asks[0][0]);
const ticker = await exchange.fetchTicker(SYMBOL);
console.log("last", ticker.last, "volume", ticker.baseVolume);
const [[, , , , close, volume]] = await exchange.fetchOHLCV(SYMBOL, "1m");
console.log("candle", volume, close);

const orders = collect(async () => (await exchange.watchOrders()).map((order) => ({ ...order })));
const fills = collect(() => exchange.watchMyTrades());
const balances = collect(async () => [(await exchange.watchBalance()).LTC?.total]);
const trades = collect(() => exchange.watchTrades(SYMBOL));
const bids = collect(async () => [(await exchange.watchOrderBook(SYMBOL)).bids[0][0]]);
const prices = collect(async () => [(await exchange.watchTicker(SYMBOL)).last]);
const candles = collect(() => exchange.watchOHLCV(SYMBOL, "1m"));

// ccxt does not report that a subscription is confirmed. Orders that expire at once show it.
for (let attempt = 0; orders.length === 0; attempt++) {
  await buy(`probe-${attempt}`, "limit", 1, 98, { timeInForce: "IOC" });
  await sleep(500);
}

async function printEvent(id, status, filled) {
  const isWanted = (order) => order.id === id && order.status === status && order.filled === filled;
  printOrder("event", await waitFor(orders, isWanted));
}

const first = await buy("first", "limit", 1, 100);
await printEvent(first.id, "open", 0);
console.log("streamed bid", await waitFor(bids, (bid) => bid > 99));

console.log("waiting for a partial fill");
await printEvent(first.id, "open", 0.4);
const fill = await waitFor(fills, () => true);
console.log("streamed fill", fill.amount, fill.price, fill.takerOrMaker, fill.fee.cost);
const trade = await waitFor(trades, () => true);
console.log("streamed trade", trade.amount, trade.price, trade.side);
console.log("streamed price", await waitFor(prices, (price) => price < 101));
console.log("streamed candle", (await waitFor(candles, (candle) => candle[4] < 101))[4]);
console.log("streamed balance", await waitFor(balances, (total) => total > 0));
printOrder("queried", await exchange.fetchOrder(first.id, SYMBOL));

const renamed = { clientOrderId: "second" };
const second = await exchange.editOrder(first.id, SYMBOL, "limit", "buy", 0.6, 100.5, renamed);
await printEvent(first.id, "canceled", 0.4);
await printEvent(second.id, "open", 0);
for (const order of await exchange.fetchOpenOrders(SYMBOL)) printOrder("open", order);

await exchange.cancelOrder(second.id, SYMBOL);
await printEvent(second.id, "canceled", 0);
await exchange.cancelOrder(second.id, SYMBOL).catch((error) => {
  console.log("repeated cancel", error.name);
});

const third = await buy("third", "market", 0.5);
console.log("bought", third.status, third.cost);
await printEvent(third.id, "closed", 0.5);
await exchange.createOrder(SYMBOL, "limit", "sell", 5, 102).catch((error) => {
  console.log("sale of too much", error.name);
});

for (const order of await exchange.fetchOrders(SYMBOL)) {
  if (!order.clientOrderId.startsWith("probe-")) printOrder("history", order);
}
for (const { amount, price, fee, takerOrMaker } of await exchange.fetchMyTrades(SYMBOL)) {
  console.log("fill", amount, price, "fee", fee.cost, fee.currency, takerOrMaker);
}
const balance = await exchange.fetchBalance();
for (const asset of ["LTC", "USDT"]) {
  console.log("balance", asset, balance[asset].free, balance[asset].used);
}
process.exit(0);
