// Converts an account's quantity limit to the shares of each instrument. A limit counts an instrument's
// smallest unit, as it was before all splits, and the engine rounds the result up.
import {decimal, grouped} from "../numbers.js";
import {state} from "../state.js";

export const LIMIT_UNITS = {
  // `make reference` writes the next lines from oms/messages/limits/table.py.
  max_order_qty: "QUANTITY",
  max_order_value: "MONEY",
  long_limit: "QUANTITY",
  short_limit: "QUANTITY",
  order_rate: "COUNT",
  cancel_reserve: "COUNT",
  rate_window_ms: "DURATION",
  duplicate_window_ms: "DURATION",
  max_open_orders: "COUNT",
  max_exposure: "MONEY",
  short_sale: "BAN",
  max_day_loss: "MONEY",
  max_day_value: "MONEY",
  max_day_fills: "COUNT",
  day_loss_from_close: "SWITCH",
  short_collateral: "SWITCH",
};
export const QUANTITY_LIMITS = Object.keys(LIMIT_UNITS).filter((name) => LIMIT_UNITS[name] === "QUANTITY");
const SYMBOLS_SHOWN = 3;

const groupsByDirectory = new WeakMap();

/** The listed instruments, in groups that convert a limit in the same way. */
function groupsOf(directory) {
  if (!groupsByDirectory.has(directory)) {
    const listed = directory.instruments.filter((one) => !one.is_delisted);
    groupsByDirectory.set(directory, [...Map.groupBy(listed, (one) => `${one.split_ratio} ${one.decimals}`).values()]);
  }
  return groupsByDirectory.get(directory);
}

const isPlain = ([one]) => one.split_ratio === "1:1" && !one.decimals;

export function symbolList(instruments) {
  const shown = instruments.slice(0, SYMBOLS_SHOWN).map((one) => one.symbol).join(", ");
  return instruments.length > SYMBOLS_SHOWN ? `${shown} and ${grouped(instruments.length - SYMBOLS_SHOWN)} more` : shown;
}

function allowed(limit, {split_ratio: ratio, decimals}) {
  const [after, before] = ratio.split(":").map(BigInt);
  return grouped(decimal((limit * after + before - 1n) / before, decimals));
}

/** The limit as the engine enforces it, such as "50", or "75 in PINE, otherwise 50". */
export function enforcedLimit(text) {
  const limit = BigInt(String(text).replaceAll(",", "")), groups = state.directory ? groupsOf(state.directory) : [];
  if (!limit || groups.every(isPlain)) return grouped(limit);
  const unusual = groups.filter((group) => !isPlain(group)).map((group) => `${allowed(limit, group[0])} in ${symbolList(group)}`);
  return [...unusual, ...(groups.some(isPlain) ? [`otherwise ${grouped(limit)}`] : [])].join(", ");
}
