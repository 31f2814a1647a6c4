// The Account page: cash, today's profit and fees, positions, and the usage of each limit.
import {dayProfit, followProfit, profitPoints, UNKNOWN} from "./day_figures.js";
import {drawCurve} from "./draw.js";
import {cents, grouped, money, profit, total} from "./numbers.js";
import {availableCash} from "./preview.js";
import {$, fillTable, make, put, show} from "./rows.js";
import {balance, fillsToday, HISTORY_MAX, instrument, position, state} from "./state.js";
import {activePositions, detailedPositionColumns, handleButtons, marketValue} from "./tables.js";
import {capitalized} from "./words.js";

const WHY_UNKNOWN = "The gateway cannot calculate it now. It may need the reporting database.";
const FIGURES = ["equity", "cash", "hold", "dayProfit", "whyUnknown", "realised", "unrealised", "fees"];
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

function paintFigures() {
  show("currency", instrument().currency && `, ${instrument().currency}`);
  if (!state.holdings) return FIGURES.forEach((name) => show(name, ""));
  const {cash, hold, collateral} = balance();
  const positions = inCurrency(state.holdings.positions);
  show("equity", cents(total([cash, ...positions.map(marketValue)])));
  show("cash", money(cash));
  const forShortSales = state.holdings.short_collateral ? `, ${money(collateral)} collateral` : "";
  show("hold", `${money(availableCash())} available, ${money(hold)} reserved${forShortSales}`);
  show("dayProfit", ...dayProfit());
  show("whyUnknown", dayProfit() === UNKNOWN ? WHY_UNKNOWN : "");
  for (const name of ["realised", "unrealised"]) show(name, ...profit(total(positions.map((row) => row[name]))));
  const fills = fillsToday();
  const fees = money(total(inCurrency(fills).map((fill) => fill.fee)));
  show("fees", !state.hasOrders ? "" : fills.length < HISTORY_MAX ? fees : "See the reports");
}

/** The quantity limit can differ between instruments, so it is shown for the selected one. */
function describeOrderLimits({max_order_value: maxValue}) {
  const maxQty = position().max_order_qty;
  const quantity = maxQty ? `, and a quantity of ${grouped(maxQty)} in ${state.symbol}` : "";
  return `One order may have a value of ${money(maxValue)}${quantity}.`;
}

function paintAccount() {
  followProfit();
  paintFigures();
  const {holdings, account: subject} = state;
  const limits = holdings ? [...holdings.limits, ...holdings.day_limits] : [];
  const recall = (symbol) => ({...position(symbol), symbol});
  fillTable($("positions"), detailedPositionColumns, activePositions(), (row) => row.symbol, {recall, subject});
  fillTable($("limits"), limitColumns, limits, (limit) => limit.name + limit.symbol, {subject});
  show("orderLimits", holdings ? describeOrderLimits(holdings) : "");
  $("limits").hidden = !limits.length;
  $("noLimits").hidden = !holdings || limits.length > 0;
  $("stopped").hidden = !holdings?.is_killed;
  $("tripped").hidden = !holdings?.trip;
  if (holdings?.trip) put($("tripped"), `${capitalized(holdings.trip.detail)}.`);
  drawCurve($("curve"), profitPoints());
}

handleButtons($("positions"));

export const parts = [[paintAccount, 500]];
