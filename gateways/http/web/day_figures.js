// The day's change and profit. The gateway calculates them (../../api/handlers/day_routes.py), and
// this module only loads and formats them. A figure that the gateway cannot know is shown as
// unknown.
import {call} from "./api.js";
import {grouped, money, profit} from "./numbers.js";
import {price} from "./prices.js";
import {instrument, lastEvent, quote, quoteUses, state} from "./state.js";

export const UNKNOWN = ["unknown", "soft"];
const SYMBOLS_PER_REQUEST = 100;
const PROFIT_REFRESH_MS = 1000;
const CURVE_REFRESH_MS = 30000;
const RETRY_MS = 5000;

const changes = new Map(); // The previous close, the change and the percentage, by symbol.
let loaded = {subject: ""};

/** Store the figures of a symbol. They are null while the gateway reads the previous close. */
export const storeChange = (symbol, figures) => changes.set(symbol, figures);

/** Load the changes that were painted within so many milliseconds, if the stream has no feed. */
export async function pollChanges(withinMs) {
  const painted = [...quoteUses].filter(([, usedAt]) => performance.now() - usedAt < withinMs);
  const symbols = painted.map(([symbol]) => symbol).filter((symbol) => state.instruments.has(symbol));
  while (symbols.length) {
    const batch = symbols.splice(0, SYMBOLS_PER_REQUEST);
    const query = new URLSearchParams({symbols: batch.join()});
    const response = await call("GET", `/v1/price-changes?${query}`).catch(() => null);
    batch.forEach((symbol, index) => {
      const row = response?.changes[index];
      storeChange(symbol, row ? [row.previous_close, row.change, row.change_percent] : [null, null, null]);
    });
  }
}

/** An instrument's change as its text and its CSS class. It is empty without a last price. */
export function dayChange(symbol, {isBrief = false} = {}) {
  const figures = changes.get(symbol);
  if (!quote(symbol).last_price || !figures) return ["", ""];
  const [close, change, percent] = figures;
  if (change === null) return close === null ? UNKNOWN : ["", ""];
  const [sign, kind] = +change > 0 ? ["+", "buy"] : ["", +change < 0 ? "sell" : ""];
  if (isBrief) return [`${sign}${money(percent)}%`, kind];
  return [`${sign}${grouped(price(change, symbol))} (${money(percent)} %)`, kind];
}

const subject = () => `${state.account} ${state.cluster?.trading_date}`;
const current = () => (loaded.subject === subject() ? loaded : {});

/** Load the selected account's profit again if it can have changed. */
export function followProfit() {
  if (!state.holdings) return;
  if (loaded.subject !== subject()) loaded = {subject: subject(), at: -Infinity, curveAt: -Infinity};
  const age = performance.now() - loaded.at;
  if (loaded.isBusy || age < Math.max(PROFIT_REFRESH_MS, state.spreadMs)) return;
  // A trade of others can move a price and return it, which changes only the curve.
  const inputs = {profit: JSON.stringify(state.holdings), curve: lastEvent()};
  const isCurveOld = performance.now() - loaded.curveAt > CURVE_REFRESH_MS && inputs.curve !== loaded.curveInputs;
  const isRetry = loaded.isIncomplete && age > RETRY_MS;
  if (isCurveOld || isRetry || inputs.profit !== loaded.inputs) loadProfit(loaded, inputs, isCurveOld || loaded.isIncomplete);
}

async function loadProfit(target, inputs, withCurve) {
  target.isBusy = true;
  const query = new URLSearchParams({curve: Boolean(withCurve), min_seq: state.holdings.seq});
  const path = `/v1/accounts/${encodeURIComponent(state.account)}/profit?${query}`;
  const response = await call("GET", path).catch(() => null);
  const isIncomplete = !response || response.currencies.some((row) => row.profit === null);
  Object.assign(target, {response, isIncomplete, inputs: inputs.profit, at: performance.now(), isBusy: false});
  if (withCurve) Object.assign(target, {curves: response?.currencies, curveInputs: inputs.curve, curveAt: target.at});
}

const inCurrency = (rows) => rows?.find((row) => row.currency === instrument().currency);

function profitText(find) {
  const {response} = current();
  if (response === undefined) return ["", ""];
  const row = response && (find(response) ?? {profit: "0"});
  return row && row.profit !== null ? profit(row.profit) : UNKNOWN;
}

/** The profit in the currency of the selected instrument, as its text and its CSS class. */
export const dayProfit = () => profitText(({currencies}) => inCurrency(currencies));
export const positionProfit = ({symbol}) => profitText(({positions}) => positions.find((row) => row.symbol === symbol));

/** The times and values of the profit's curve, which ends at the latest figure. */
export function profitPoints() {
  const {response, curves} = current();
  const latest = inCurrency(response?.currencies)?.profit ?? null;
  if (latest === null) return [];
  const earlier = (inCurrency(curves)?.curve ?? []).slice(0, -1);
  return [...earlier, {time: response.time, profit: latest}].map((point) => [Date.parse(point.time), +point.profit]);
}
