// The Account page: cash, today's profit and fees, positions, and the usage of each limit.
import {drawCurve} from "./draw.js";
import {fetchBars} from "./loading.js";
import {cents, grouped, money, profit, total} from "./numbers.js";
import {availableCash} from "./preview.js";
import {profitByMinute} from "./profit_curve.js";
import {$, fillTable, make, put, show} from "./rows.js";
import {balance, fillsToday, HISTORY_MAX, instrument, lastEvent, position, quote, state} from "./state.js";
import {activePositions, detailedPositionColumns, handleButtons, marketValue} from "./tables.js";
import {capitalized} from "./words.js";

const CURVE_REFRESH_MS = 30000;
const FIGURES = ["equity", "cash", "hold", "realised", "unrealised", "fees"];
const LIMIT_NAMES = {
  OPEN_ORDERS: "Open orders",
  EXPOSURE: "Value of open orders",
  LONG: "Long position",
  SHORT: "Short position",
  LOSS: "Loss today",
  VALUE: "Traded value today",
  FILLS: "Fills today",
};

const limitColumns = {
  Limit: (limit) => `${LIMIT_NAMES[limit.name]} ${limit.symbol ?? ""}`,
  Used: (limit) => grouped(limit.used),
  Maximum: (limit) => grouped(limit.most),
  " ": ({name, used, most}) => (cell) => {
    if (!cell.firstChild) cell.append(make("progress", "", {ariaLabel: LIMIT_NAMES[name]}));
    cell.firstChild.value = used / most;
  },
};

/** Totals are in one currency, which is that of the instrument selected on the Market page. */
const inCurrency = (rows) => rows.filter((row) => instrument(row.symbol).currency === instrument().currency);
const curveSubject = () => `${state.account} ${instrument().currency} ${state.cluster?.trading_date}`;
const curveInputs = () => `${lastEvent()} ${state.holdings.seq} ${state.fills.size}`;
let curve = {subject: "", loadedAt: 0, points: []};

function paintFigures() {
  show("currency", instrument().currency && `, ${instrument().currency}`);
  if (!state.holdings) return FIGURES.forEach((name) => show(name, ""));
  const {cash, hold, collateral} = balance();
  const positions = inCurrency(state.holdings.positions);
  show("equity", cents(total([cash, ...positions.map(marketValue)])));
  show("cash", money(cash));
  const forShortSales = state.holdings.short_collateral ? `, ${money(collateral)} collateral` : "";
  show("hold", `${money(availableCash())} available, ${money(hold)} reserved${forShortSales}`);
  for (const name of ["realised", "unrealised"]) show(name, ...profit(total(positions.map((row) => row[name]))));
  const fills = fillsToday();
  const fees = money(total(inCurrency(fills).map((fill) => fill.fee)));
  show("fees", !state.hasOrders ? "" : fills.length < HISTORY_MAX ? fees : "See the reports");
}

function paintAccount() {
  paintFigures();
  const {holdings, account: subject} = state;
  const limits = holdings ? [...holdings.limits, ...holdings.day_limits] : [];
  const recall = (symbol) => ({...position(symbol), symbol});
  fillTable($("positions"), detailedPositionColumns, activePositions(), (row) => row.symbol, {recall, subject});
  fillTable($("limits"), limitColumns, limits, (limit) => limit.name + limit.symbol, {subject});
  $("limits").hidden = !limits.length;
  $("noLimits").hidden = !holdings || limits.length > 0;
  $("stopped").hidden = !holdings?.is_killed;
  $("tripped").hidden = !holdings?.trip;
  if (holdings?.trip) put($("tripped"), `${capitalized(holdings.trip.detail)}.`);
  if (curve.subject !== curveSubject()) curve = {subject: curveSubject(), loadedAt: 0, points: []};
  if (holdings && state.hasOrders && curve.inputs !== curveInputs() && Date.now() - curve.loadedAt > CURVE_REFRESH_MS) {
    loadCurve(curve).catch(() => {}); // The next refresh tries again.
  }
  drawCurve($("curve"), curve.points);
}

async function loadCurve(target) {
  target.loadedAt = Date.now();
  const inputs = curveInputs();
  const fills = Map.groupBy(inCurrency(fillsToday()), (fill) => fill.symbol);
  const mayHaveTraded = ({phase, last_price: last}) => last || !phase; // The quote may still be in flight.
  const isRelevant = (row) => (row.qty !== "0" || fills.has(row.symbol)) && mayHaveTraded(quote(row.symbol));
  const changes = [];
  for (const {symbol, qty} of inCurrency(state.holdings.positions).filter(isRelevant)) {
    if (instrument(symbol).is_delisted) continue; // Its position before the delisting is unknown.
    const day = await fetchBars(symbol, 1, "", {adjusted: true}).catch((error) => {
      if (error.code !== "NOT_OFFERED") throw error;
      return {bars: []};
    });
    let before = 0;
    for (const [time, value] of profitByMinute(day, fills.get(symbol) ?? [], qty)) {
      changes.push([time, value - before]);
      before = value;
    }
  }
  changes.sort(([one], [other]) => one - other);
  const points = new Map(changes.length ? [[changes[0][0] - 60000, 0]] : []);
  let running = 0;
  for (const [time, change] of changes) points.set(time, (running += change));
  Object.assign(target, {points: [...points], inputs});
}

handleButtons($("positions"));

export const parts = [[paintAccount, 500]];
