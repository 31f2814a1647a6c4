// The price chart of the Market page, with the user's fills and open orders.
import {barTime, labelZone} from "../bar_times.js";
import {drawCandles} from "../draw.js";
import {followPointers} from "../gestures.js";
import {keepTrying, loadBars, loadEarlierBars} from "../loading.js";
import {grouped} from "../numbers.js";
import {price} from "../prices.js";
import {$, choose, put} from "../rows.js";
import {onSelectionChange} from "../selection.js";
import {emptyChart, instrument, isUntriggered, openOrders, state} from "../state.js";
import {sideClass, verb} from "../words.js";

const CANDLE_PIXELS_MIN = 3;
const CANDLE_PIXELS_MAX = 40;

const canvas = $("candles");
const view = {wide: 0, back: 0}; // See `drawCandles`.
let pointer = null;
let newestTime = 0; // The start of the last bar when the chart was last painted.
let frame = 0;

/** One line for each price and side at which the user has open orders. */
function orderLines() {
  const priceOf = (order) => (isUntriggered(order) ? order.stop_price : order.price);
  const isDrawn = (order) =>
    order.symbol === state.symbol && priceOf(order) && !/^(PEG|MARKET$)/.test(order.ord_type);
  const labelOf = (order) =>
    `${order.is_dormant ? "Dormant: " : ""}${verb(order)}${isUntriggered(order) ? " stop" : ""}`;
  const groups = Map.groupBy(openOrders().filter(isDrawn), (order) => `${labelOf(order)} ${priceOf(order)}`);
  return [...groups.values()].map(([order, ...others]) => {
    const amount = others.length ? `(${others.length + 1} orders)` : grouped(order.leaves_qty);
    const label = `${labelOf(order)} ${amount} at ${price(priceOf(order))}`;
    const shortLabel = `${isUntriggered(order) ? "Stop" : verb(order)} ${amount}`;
    return {price: Number(priceOf(order)), label, shortLabel, color: sideClass(order), isDormant: order.is_dormant};
  });
}

export function paintChart() {
  const {bars, minutes, barsZone: zone} = state;
  // New bars do not move a chart that the user has scrolled back.
  if (view.back >= 1) view.back += bars.length - 1 - bars.findLastIndex(({time}) => Date.parse(time) <= newestTime);
  newestTime = Date.parse(bars.at(-1)?.time);
  const fills = [...state.fills.values()].filter((fill) => fill.symbol === state.symbol && !fill.is_busted);
  const orders = orderLines();
  const bar = drawCandles(canvas, bars, {minutes, zone, digits: instrument().digits, fills, orders, pointer, view});
  if (!bars.length || view.back + 2 * view.count > bars.length) loadEarlierBars();
  canvas.ariaLabel = ["Candles", ...orders.map(({label}) => label)].slice(0, 20).join("; ");
  $("newest").hidden = view.back < 1;
  put($("chartNote"), note());
  $("chartNote").title = note();
  if (!bar) return put($("legend"), state.barsSeq === null || state.barsBefore ? "" : "No trades");
  const time = `${barTime(Date.parse(bar.time), minutes, zone)} ${labelZone(minutes, zone)}${bar.is_simulated ? " (simulated)" : ""}`;
  const prices = ["open", "high", "low", "close"].map((name) => `${name} ${price(bar[name])}`);
  put($("legend"), [time, ...prices, `volume ${grouped(bar.qty)}`].join("   "));
}

/** A notice about what the chart lacks. */
function note() {
  const {bars, barsProblem, barsSince, areBarsAdjusted} = state;
  if (barsProblem) return `Cannot load all bars: ${barsProblem}`;
  if (!areBarsAdjusted) return "The prices are not adjusted for splits.";
  const since = Date.parse(barsSince), oldest = bars[Math.max(0, Math.floor(bars.length - view.back - view.count))];
  const reachesGap = oldest === bars[0] || Date.parse(oldest?.time) < since;
  return barsSince && reachesGap ? `Trades before ${barTime(since, 1)} require the reporting database.` : "";
}

function paintSoon() {
  cancelAnimationFrame(frame);
  frame = requestAnimationFrame(paintChart);
}

function showNewest() {
  view.back = 0;
  pointer = null;
  paintSoon();
}

/** The newest bar stays in view if it is visible. Otherwise the bar at `x` stays in its place. */
function zoom(factor, x) {
  if (!view.drawn) return;
  const wide = Math.max(CANDLE_PIXELS_MIN, Math.min(CANDLE_PIXELS_MAX, view.drawn * factor));
  if (view.back >= 1) view.back += (view.edge - x) * (1 / view.drawn - 1 / wide);
  view.wide = view.drawn = wide;
}

choose("minutes", (value) => {
  Object.assign(state, emptyChart(), {minutes: Number(value)});
  showNewest();
  keepTrying(loadBars);
});
followPointers(canvas, {
  onPoint(position) {
    pointer = position;
    paintSoon();
  },
  onDrag(pixels) {
    if (view.drawn) view.back += pixels / view.drawn;
  },
  onZoom: zoom,
});
canvas.ondblclick = showNewest;
$("newest").onclick = showNewest;
onSelectionChange(() => (view.back = 0));
