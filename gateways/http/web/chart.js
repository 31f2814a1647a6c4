// The price chart of the Market page, with the user's fills and open orders.
import {drawCandles} from "./draw.js";
import {keepTrying, loadBars} from "./loading.js";
import {grouped} from "./numbers.js";
import {price} from "./prices.js";
import {$, choose, clock, put} from "./rows.js";
import {onSelectionChange} from "./selection.js";
import {instrument, isUntriggered, openOrders, state} from "./state.js";
import {sideClass, verb} from "./words.js";

const canvas = $("candles");
const view = {wide: 0, back: 0}; // See `drawCandles`.
let pointer = null;
let problem = ""; // Why the candles of the chosen day could not be loaded.
let changes = 0; // A user who types a date asks for several days on the way.

const today = () => (state.cluster?.trading_date ?? "").replace(/(....)(..)(..)/, "$1-$2-$3");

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
    return {price: Number(priceOf(order)), label, shortLabel: price(priceOf(order)), color: sideClass(order)};
  });
}

export function paintChart() {
  const {day, bars, minutes} = state;
  if (!day && $("day").value !== today() && document.activeElement !== $("day")) $("day").value = today();
  const isDrawn = (fill) => fill.symbol === state.symbol && !fill.is_busted;
  const fills = (day ? state.chartFills : [...state.fills.values()]).filter(isDrawn);
  const orders = day ? [] : orderLines();
  const bar = drawCandles(canvas, bars, {minutes, digits: instrument().digits, fills, orders, pointer, view});
  canvas.ariaLabel = ["Candles", ...orders.map(({label}) => label)].slice(0, 20).join("; ");
  if (!bar) return put($("legend"), problem || (state.barsSeq === null ? "" : "No trades"));
  const prices = ["open", "high", "low", "close"].map((name) => `${name} ${price(bar[name])}`);
  put($("legend"), [clock(bar.time).slice(0, 5), ...prices, `volume ${grouped(bar.qty)}`].join("   "));
}

function changeChart(change) {
  Object.assign(state, change, {bars: [], barsSeq: null});
  if ("day" in change) Object.assign(state, {dayBar: null, dayBarSeq: null});
  view.back = 0;
  problem = "";
  const number = ++changes;
  if (!state.day) return keepTrying(loadBars);
  loadBars().catch((error) => (problem = number === changes ? error.message : problem));
}

choose("minutes", (text) => changeChart({minutes: parseInt(text)}));
$("day").onchange = () => changeChart({day: $("day").value === today() ? "" : $("day").value});
canvas.onpointermove = ({offsetX: x, offsetY: y, movementX, buttons}) => {
  if (buttons && view.drawn) view.back += movementX / view.drawn;
  pointer = {x, y};
  paintChart();
};
canvas.onpointerleave = () => (pointer = null);
canvas.ondblclick = () => (view.back = 0);
canvas.addEventListener("wheel", (event) => {
  event.preventDefault();
  if (view.drawn) view.wide = Math.max(3, Math.min(40, view.drawn * (event.deltaY < 0 ? 1.15 : 0.87)));
}, {passive: false});
onSelectionChange(() => (view.back = 0));
