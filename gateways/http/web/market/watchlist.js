// The searchable list of instruments. On a narrow screen, a button opens it over the page.
import {dayChange} from "../day_figures.js";
import {grouped} from "../numbers.js";
import {price} from "../prices.js";
import {$, fillTable, make, Pager, put} from "../rows.js";
import {select} from "../selection.js";
import {quote, state} from "../state.js";
import {inWords} from "../words.js";

const panel = $("watchlist");
const search = $("search");
const pager = new Pager($("instrumentPages"));

const columns = {
  Symbol: ({symbol, phase}) => (cell) => {
    if (!cell.firstChild) cell.append(make("button", symbol), make("small", "", {className: "warn"}));
    cell.firstChild.ariaCurrent = symbol === state.symbol ? "true" : null;
    put(cell.lastChild, phase === "CONTINUOUS" ? "" : inWords(phase).replace(/.* auction/, "auction"));
  },
  Last({symbol, last_price: last, reference_price: reference}) {
    if (last) return [grouped(price(last, symbol)), ""];
    return [reference ? `ref ${grouped(price(reference, symbol))}` : "–", "soft"];
  },
  Change: ({symbol}) => dayChange(symbol, {isBrief: true}),
};

/** The instruments whose symbol contains the search text, with an exact match first. */
function matches() {
  const wanted = search.value.trim().toUpperCase();
  const rank = ({symbol}) => (symbol.toUpperCase() === wanted ? -1 : symbol.toUpperCase().indexOf(wanted));
  const found = [...state.instruments.values()].filter(({symbol}) => symbol.toUpperCase().includes(wanted));
  return found.sort((one, other) => rank(one) - rank(other));
}

export function paintWatchlist() {
  if (!panel.clientWidth) return;
  const found = matches();
  const rows = pager.page(found, search.value, found.length ? "" : "No instrument matches");
  fillTable($("instruments"), columns, rows.map(({symbol}) => quote(symbol)), (row) => row.symbol, {subject: pager.subject});
}

export const closeWatchlist = () => panel.classList.remove("is-open");

export function openWatchlist() {
  panel.classList.add("is-open");
  search.select();
  search.focus();
  paintWatchlist();
}

function pick(symbol) {
  if (!symbol) return;
  select({symbol});
  closeWatchlist();
}

search.oninput = paintWatchlist;
search.onkeydown = ({key}) => {
  if (key !== "Enter" || !matches().length) return;
  pick(matches()[0].symbol);
  search.value = "";
  search.blur();
};
$("instruments").onclick = ({target}) => pick(target.closest("tbody tr")?.dataset.key);
$("find").onclick = () => (panel.classList.contains("is-open") ? closeWatchlist() : openWatchlist());
