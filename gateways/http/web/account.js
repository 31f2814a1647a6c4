// Page Account: money, the day's profit, positions, and what is used of each limit.
import {drawCurve} from "./draw.js";
import {balance, instrument} from "./instruments.js";
import {cents, decimal, grouped, money, profit, units} from "./numbers.js";
import {$, fillTable, make, put, show} from "./rows.js";
import {bars, seen} from "./venue.js";

const limitNames = {
  OPEN_ORDERS: "Open orders", EXPOSURE: "Value of open orders", LONG: "Long position", SHORT: "Short position",
  LOSS: "Loss today", VALUE: "Traded value today", FILLS: "Fills today",
};
const AGAIN_MS = 30000;
const worth = (one) => decimal(units(one.cost) + units(one.unrealised));
const signedQty = (one) => units(one.last_qty) * (one.side === "BUY" ? 1n : -1n);
const total = (texts) => decimal(texts.reduce((all, one) => all + units(one), 0n));
// Sums are of one currency: that of the instrument on page Market.
const ofCurrency = (all) => all.filter((one) => seen.instruments.get(one.symbol)?.currency === instrument().currency);
const curveKey = () => `${seen.account} ${instrument().currency}`;
let curve = [], curveOf = "", curveAt = 0;

const positionColumns = {
  Instrument: (one) => one.symbol,
  Shares: (one) => grouped(one.qty),
  Cost: (one) => cents(one.cost),
  Value: (one) => cents(worth(one)),
  "Realized P&L": (one) => profit(one.realised),
  "Unrealized P&L": (one) => profit(one.unrealised),
};
const limitColumns = {
  Limit: (one) => `${limitNames[one.name]} ${one.symbol ?? ""}`,
  Used: (one) => grouped(one.used),
  Maximum: (one) => grouped(one.most),
  " ": ({name, used, most}) => (td) => {
    if (!td.firstChild) td.append(make("progress", "", {ariaLabel: limitNames[name]}));
    td.firstChild.value = used / most;
  },
};
function paintAccount() {
  if (!seen.have) return;
  const limits = [...seen.have.limits, ...seen.have.day_limits];
  const {positions, trip} = seen.have, {cash, hold} = balance(), same = ofCurrency(positions);
  show("currency", instrument().currency && `, ${instrument().currency}`);
  show("equity", cents(total([cash, ...same.map(worth)])));
  show("cash", money(cash));
  show("hold", `${money(hold)} reserved for open orders`);
  for (const name of ["realised", "unrealised"]) show(name, ...profit(total(same.map((one) => one[name]))));
  fillTable($("positions"), positionColumns, positions, (one) => one.symbol);
  fillTable($("limits"), limitColumns, limits, (one) => one.name + one.symbol);
  $("noLimits").hidden = limits.length > 0;
  $("limits").hidden = !limits.length;
  $("stopped").hidden = !seen.have.is_killed;
  $("tripped").hidden = !trip;
  if (trip) put($("tripped"), `${trip.detail.replace(/^./, (first) => first.toUpperCase())}.`);
  if (curveOf !== curveKey() || Date.now() - curveAt > AGAIN_MS) loadCurve(seen.have).catch(() => {}); // again soon
  drawCurve($("curve"), curve);
}

/** Closed and open profit since the day began, each minute: what was there then, and each execution since,
    at the prices of that minute. Without fees. */
async function loadCurve({positions}) {
  [curveOf, curveAt] = [curveKey(), Date.now()];
  const fills = ofCurrency([...seen.fills.values()]).filter((one) => !one.is_busted), byMinute = new Map();
  for (const symbol of new Set([...ofCurrency(positions), ...fills].map((one) => one.symbol))) {
    const found = (await bars(symbol, 1)).bars, began = Date.parse(found[0]?.time);
    const own = fills.filter((one) => one.symbol === symbol && Date.parse(one.time) >= began);
    own.sort((one, other) => (one.time < other.time ? -1 : 1));
    const now = units(positions.find((one) => one.symbol === symbol)?.qty ?? "0");
    let held = own.reduce((rest, one) => rest - signedQty(one), now);
    let paid = held * units(found[0]?.open);
    for (const {time, close} of found) {
      const at = Date.parse(time);
      while (own.length && Date.parse(own[0].time) < at + 60000) {
        const one = own.shift();
        held += signedQty(one);
        paid += signedQty(one) * units(one.last_price);
      }
      byMinute.set(at, {...byMinute.get(at), [symbol]: held * units(close) - paid});
    }
  }
  const last = {}; // a minute without a trade changes nothing
  const sumOf = (values) => Object.values(Object.assign(last, values)).reduce((all, one) => all + one, 0n);
  const minutes = [...byMinute].sort(([one], [other]) => one - other);
  if (curveOf !== curveKey()) return;
  curve = minutes.map(([at, values]) => [at + 60000, Number(sumOf(values) / 10n ** 4n) / 10000]);
  if (minutes.length) curve.unshift([minutes[0][0], 0]);
}
export const parts = [[paintAccount, 500]];
