// The account and the instrument that the user has selected. The selection survives a reload and a
// new login of the same user.
import {$} from "./rows.js";
import {emptyAccount, emptyMarket, state} from "./state.js";
import {followSelection} from "./stream.js";

const listeners = [];
const storageKey = () => `selection of ${state.me.user}`;

/** `listener` is called as part of every change, before anything can be sent. */
export const onSelectionChange = (listener) => listeners.push(listener);

export function select({account = state.account, symbol = state.symbol}) {
  const isNewAccount = account !== state.account;
  const isNewSymbol = symbol !== state.symbol;
  if (isNewAccount) Object.assign(state, {account}, emptyAccount());
  if (isNewSymbol) Object.assign(state, {symbol}, emptyMarket());
  showChoices($("whose"), Object.keys(state.accounts), account);
  showChoices($("symbol"), [...state.instruments.keys()], symbol);
  if (!isNewAccount && !isNewSymbol) return;
  sessionStorage.setItem(storageKey(), JSON.stringify({account, symbol}));
  followSelection();
  for (const listener of listeners) listener();
}

/** Keep the user's selection as far as it still exists, and otherwise take the first choice. */
export function restoreSelection() {
  const {account, symbol} = JSON.parse(sessionStorage.getItem(storageKey()) ?? "{}");
  const among = (choices, wanted) => (choices.includes(wanted) ? wanted : (choices[0] ?? ""));
  select({
    account: among(Object.keys(state.accounts), account),
    symbol: among([...state.instruments.keys()], symbol),
  });
}

/** Replace the options of a list only if they differ, because that would close the open list. */
export function showChoices(list, names, chosen, fixedCount = 0) {
  const present = [...list.options].slice(fixedCount).map((option) => option.value);
  const isSame = present.length === names.length && present.every((name, i) => name === names[i]);
  if (!isSame) {
    list.length = fixedCount;
    list.append(...names.map((name) => new Option(name, name)));
  }
  if (list.value !== chosen) list.value = chosen;
}

$("whose").onchange = () => select({account: $("whose").value});
$("symbol").onchange = () => select({symbol: $("symbol").value});
