// Page Market: figures, chart, book, own orders, trades. The ticket is in ticket.js.
import {drawCandles} from "./draw.js";
import {balance, instrument, inUnits, inWords, isLive, isWaiting, nextTick, onTick, price} from "./instruments.js";
import {asText, fillColumns, lastFills, lastTrades, newestOrders, orderColumns, tradeColumns} from "./instruments.js";
import {grouped, money, profit, sum} from "./numbers.js";
import {$, choose, clock, fillTable, put, show} from "./rows.js";
import {buys, cancelAll, endChange, onOrders, paintTicket, setPrice} from "./ticket.js";
import {loadBars, lookAt, may, seen} from "./venue.js";

const view = {wide: 0, back: 0}; // of the chart, as draw.js has it
let list = "Open orders", pointer = null, top = 0n, isCentered = false; // `top`: the highest price of the book
let chartCount = 0; // asked for: who types a date asks for several on the way

// ---- figures and chart
const today = () => (seen.cluster?.trading_date ?? "").replace(/(....)(..)(..)/, "$1-$2-$3");
function paintDay() {
  const {bars, day} = seen, now = inUnits(instrument().last_price), first = inUnits(bars[0]?.open);
  if (!day && $("day").value !== today() && document.activeElement !== $("day")) {
    $("day").value = today();
    changeChart({});
  }
  if (now) show("last", asText(now), `last ${seen.trades[0]?.side === "SELL" ? "sell" : "buy"}`);
  show("which", day || "Today");
  const last = day ? inUnits(bars.at(-1)?.close) : now;
  if (!first || !last) return ["change", "high", "low", "volume"].forEach((name) => show(name, ""));
  const percent = (Number((last - first) * 1000000n / first) / 10000).toFixed(2), isUp = last >= first;
  show("change", `${isUp ? "+" : ""}${asText(last - first)} (${percent} %)`, isUp ? "buy" : "sell");
  show("high", price(Math.max(...bars.map((one) => +one.high))));
  show("low", price(Math.min(...bars.map((one) => +one.low))));
  return show("volume", grouped(sum(...bars.map((one) => one.qty))));
}
function paintFacts() {
  const position = seen.have?.positions.find((one) => one.symbol === seen.symbol);
  const cash = seen.have && money(balance().cash);
  const shares = `${grouped(position?.qty ?? "0")} ${seen.symbol}`;
  paintDay();
  show("phase", inWords(instrument().phase));
  show("position", shares);
  show("here", ...profit(position?.unrealised ?? "0"));
  show("cash", cash ?? "");
  show("holding", buys() ? (cash ?? "") : shares);
}
function paintChart() {
  const own = seen.day ? seen.ofDay : [...seen.fills.values()];
  const fills = own.filter((one) => one.symbol === seen.symbol && !one.is_busted);
  const how = {minutes: seen.minutes, digits: instrument().digits, fills, pointer, view};
  const one = drawCandles($("candles"), seen.bars, how);
  const figures = ["open", "high", "low", "close"].map((name) => `${name} ${one && price(one[name])}`).join("   ");
  if (one) put($("legend"), `${clock(one.time).slice(0, 5)}   ${figures}   ${grouped(one.qty)} shares`);
}
function changeChart(change) {
  Object.assign(seen, change, {bars: []});
  view.back = 0;
  const turn = ++chartCount, tell = (words) => turn === chartCount && !seen.bars.length && put($("legend"), words);
  loadBars().then(() => tell("No trades"), (error) => tell(error.message));
}

// ---- the book is a ladder of fixed prices: it moves only while the pointer is elsewhere
function ladderPrices(count) {
  const found = [top];
  while (found.length < count) found.push(nextTick(found.at(-1), false));
  return found;
}
export const center = () => (isCentered = false);
function moveLadder(middle, count) {
  const at = top ? ladderPrices(count).findIndex((one) => one <= middle) / count : -1;
  if (isCentered && ((at >= 0.25 && at <= 0.75) || $("ladder").matches(":hover"))) return;
  top = onTick(middle);
  for (let i = 0; i < count >> 1; i++) top = nextTick(top, true);
  isCentered = true;
}
/** What is mine at each price. */
function ownAtPrices() {
  const own = new Map(), isInBook = (one) => isLive(one) && one.price && !one.is_dormant && !isWaiting(one);
  for (const one of [...seen.orders.values()].filter((one) => one.symbol === seen.symbol && isInBook(one))) {
    const at = inUnits(one.price);
    own.set(at, sum(own.get(at) ?? "0", one.leaves_qty));
  }
  return own;
}
function paintLadder() {
  const ladder = $("ladder"), count = Math.floor(ladder.clientHeight / (innerWidth > 760 ? 22 : 24));
  const {bids, asks} = seen, [bid, ask] = [bids, asks].map(([best]) => best && inUnits(best[0]));
  const last = inUnits(instrument().last_price ?? instrument().reference_price);
  const middle = bid && ask ? (bid + ask) / 2n : (bid ?? ask ?? last);
  if (!count || !middle) return;
  while (ladder.children.length < count) ladder.append($("rung").content.cloneNode(true));
  while (ladder.children.length > count) ladder.lastChild.remove();
  moveLadder(middle, count);
  const sizes = new Map([...bids, ...asks].map(([at, qty]) => [inUnits(at), qty])), own = ownAtPrices();
  const most = Math.max(...[...sizes.values()].map(Number), 1), chosen = inUnits($("ticket").elements.price.value);
  ladderPrices(count).forEach((value, i) => {
    const rung = ladder.children[i], [buyers, label, sellers] = rung.children, text = value > 0n ? asText(value) : "";
    const kinds = {"is-last": value === last, "is-gap": value > bid && value < ask, "is-set": value === chosen};
    const kind = ["rung", ...Object.keys(kinds).filter((name) => kinds[name])].join(" ");
    rung.dataset.price = text;
    put(label, text);
    if (rung.className !== kind) rung.className = kind;
    for (const [side, isHere] of [[buyers, value <= (bid ?? middle)], [sellers, value >= (ask ?? middle + 1n)]]) {
      const [bar, mine, all] = side.children, qty = (isHere && sizes.get(value)) || "";
      put(all, grouped(qty));
      put(mine, isHere && own.has(value) ? grouped(own.get(value)) : "");
      bar.style.transform = `scaleX(${Number(qty) / most})`;
    }
  });
  show("spread", bid && ask ? `spread ${asText(ask - bid)}` : bid || ask ? "one-sided" : "empty");
}

// ---- tables
const tradeKey = (one) => one.match_id;
function paintMine() {
  const live = newestOrders(isLive);
  put($("lists").firstElementChild, `Open orders ${live.length}`);
  $("cancelAll").hidden = !may("CANCEL");
  if (list.startsWith("Trades")) fillTable($("mine"), tradeColumns, lastTrades(), tradeKey);
  else if (list.startsWith("Exec")) fillTable($("mine"), fillColumns, lastFills(), (one) => one.exec_id);
  else fillTable($("mine"), orderColumns, live.slice(0, 100), (one) => one.order_id, (id) => seen.orders.get(id));
}
const paintTape = () => fillTable($("tape"), tradeColumns, lastTrades(), tradeKey);

// ---- hands
$("ladder").onpointerdown = ({target, button}) => {
  if (button === 0) setPrice(target.closest(".rung")?.dataset.price);
};
onOrders($("mine"));
choose("minutes", (text) => changeChart({minutes: parseInt(text)}));
choose("lists", (text) => (list = text));
$("day").onchange = () => changeChart({day: $("day").value === today() ? "" : $("day").value});
$("cancelAll").onclick = () => cancelAll();
$("symbol").onchange = () => {
  lookAt({symbol: $("symbol").value});
  endChange(false);
  center();
};
$("candles").onpointermove = ({offsetX: x, offsetY: y, movementX, buttons}) => {
  if (buttons) view.back += movementX / view.drawn;
  pointer = {x, y};
  paintChart();
};
$("candles").onpointerleave = () => (pointer = null);
$("candles").ondblclick = () => (view.back = 0);
const zoom = (event) => {
  event.preventDefault();
  view.wide = Math.max(3, Math.min(40, view.drawn * (event.deltaY < 0 ? 1.15 : 0.87)));
};
$("candles").addEventListener("wheel", zoom, {passive: false});

/** What is painted, and how long it rests, in ms. */
export const parts = [
  [paintLadder, 100], [paintTicket, 200], [paintMine, 200], [paintTape, 200], [paintFacts, 250], [paintChart, 500],
];
