// The order book, drawn as a ladder of prices. Its rows keep their prices while the pointer is on it.
import {layOut} from "./ladder_layout.js";
import {grouped, total} from "../numbers.js";
import {asText, inUnits, nextTick, onTick, price} from "../prices.js";
import {$, isPointedAt, put, show} from "../rows.js";
import {onSelectionChange} from "../selection.js";
import {instrument, isCollecting, isUntriggered, openOrders, state} from "../state.js";
import {setPrice, ticketPrice} from "./ticket.js";

const BOOK_LEVELS = 20; // The stream has this many levels of each side.
const ladder = $("ladder");
let layout = [];

export const centerLadder = () => (layout = []);

const inLevels = (pairs) => pairs.map(([text, qty]) => ({at: inUnits(text), qty}));

/** The user's orders of one side that rest at their own price. A pegged order has only a limit. */
function ownLevels(isBuy) {
  const rests = (order) => order.price && !order.is_dormant && !isUntriggered(order) &&
    !/^(PEG|MARKET$)/.test(order.ord_type);
  const isHere = (order) => order.symbol === state.symbol && (order.side === "BUY") === isBuy;
  const orders = openOrders().filter((order) => isHere(order) && rests(order));
  return inLevels(orders.map((order) => [order.price, order.leaves_qty]));
}

/** The quantity that belongs to a row. A fold has all prices between its two neighbors. */
function quantityIn(levels, index) {
  const belongs = layout[index] === null
    ? ({at}) => at < layout[index - 1] && at > layout[index + 1]
    : ({at}) => at === layout[index];
  const found = levels.filter(belongs);
  return found.length ? total(found.map(({qty}) => qty)) : "";
}

function paintSummary() {
  const [bid, ask] = [state.bids, state.asks].map(([best]) => best && inUnits(best[0]));
  let spread = state.hasBook ? "empty" : "";
  if (bid && ask) spread = bid < ask ? `spread ${asText(ask - bid)}` : bid > ask ? "crossed" : "locked";
  else if (bid || ask) spread = bid ? "no asks" : "no bids";
  show("spread", spread);
  show("bid", bid ? asText(bid) : "");
  show("ask", ask ? asText(ask) : "");
  $("auction").hidden = !isCollecting();
  put($("auction"), isCollecting() ? describeAuction() : "");
}

function describeAuction() {
  if (instrument().phase === "PRE_OPEN") return "No indicative price before the auction";
  if (!state.indicative) return "No indicative price: no orders match";
  const {price: at, qty, imbalance, side} = state.indicative;
  const surplus = imbalance ? `, ${side === "BUY" ? "buy" : "sell"} imbalance ${grouped(imbalance)}` : "";
  return `Indicative price ${price(at)} for ${grouped(qty)}${surplus}`;
}

export function paintLadder() {
  paintSummary();
  const count = Math.floor(ladder.clientHeight / (innerWidth > 760 ? 22 : 24));
  if (!count) return;
  const [bids, asks] = [state.bids, state.asks].map(inLevels);
  const last = inUnits(instrument().last_price);
  const indicative = isCollecting() ? inUnits(state.indicative?.price) : 0n;
  if (!state.hasBook || !instrument().phase) layout = [];
  else if (!layout.length || !isPointedAt(ladder)) {
    const pricesOf = (levels) => levels.map(({at}) => at);
    const center = onTick(last || inUnits(instrument().reference_price));
    const book = {bids: pricesOf(bids), asks: pricesOf(asks), last: center, indicative};
    layout = layOut(book, count, nextTick, layout);
  }
  while (ladder.children.length < layout.length) ladder.append($("rung").content.cloneNode(true));
  while (ladder.children.length > layout.length) ladder.lastChild.remove();

  const sides = [[bids, ownLevels(true)], [asks, ownLevels(false)]];
  const largest = Math.max(...[...bids, ...asks].map(({qty}) => +qty));
  const chosen = ticketPrice();
  layout.forEach((value, index) => {
    const rung = ladder.children[index];
    const [bidCell, label, askCell] = rung.children;
    const classes = {
      "is-fold": value === null,
      "is-last": value === last,
      "is-indicative": value === indicative,
      "is-gap": value > bids[0]?.at && value < asks[0]?.at,
      "is-set": value === chosen,
    };
    const className = ["rung", ...Object.keys(classes).filter((name) => classes[name])].join(" ");
    if (rung.className !== className) rung.className = className;
    rung.dataset.price = value === null ? "" : asText(value);
    put(label, rung.dataset.price || "⋮");
    [bidCell, askCell].forEach((cell, side) => {
      const [levels, own] = sides[side];
      const [bar, ownText, text] = cell.children;
      const qty = quantityIn(levels, index);
      const deepest = levels[BOOK_LEVELS - 1]?.at;
      const isUnknown = value !== null && (side ? value > deepest : value < deepest);
      put(text, isUnknown ? "?" : grouped(qty));
      put(ownText, grouped(quantityIn(own, index)));
      bar.style.transform = `scaleX(${qty ? Math.min(1, qty / largest) : 0})`;
    });
  });
}

ladder.onpointerdown = ({target, button}) => {
  if (button === 0) setPrice(target.closest(".rung")?.dataset.price);
};
onSelectionChange(() => {
  layout = [];
  ladder.replaceChildren();
});
