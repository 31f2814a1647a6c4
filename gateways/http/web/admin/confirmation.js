// The dialog that states what an administrative operation will do, and asks whether to send it.
import {call, ORDERS_PER_REQUEST} from "../api.js";
import {counted, grouped, money} from "../numbers.js";
import {enforcedLimit, QUANTITY_LIMITS} from "./quantity_limits.js";
import {$, make, put} from "../rows.js";
import {state} from "../state.js";
import {describeOrder, labelOf} from "../words.js";

const dialog = $("confirm");
let openings = 0;

/** Show a result of `consequenceOf` with the form's values, and return the user's decision. */
export function isConfirmed({action, effect = "", details = [], payout, orders}, shown) {
  const number = ++openings;
  put($("confirmWhat"), `${action}?`);
  put($("confirmEffect"), effect);
  $("confirmDetails").replaceChildren(...details.map((text) => make("p", text)));
  $("confirmValues").replaceChildren(...Object.entries(shown).map(([name, text]) => {
    const row = make("div");
    row.append(make("dt", labelOf(name)), make("dd", QUANTITY_LIMITS.includes(name) ? enforcedLimit(text) : text));
    return row;
  }));
  put($("confirmPayout"), payout ? "Counting the holders…" : "");
  if (payout) {
    describePayout(payout)
      .catch((error) => `The holders could not be counted: ${error.message}`)
      .then((text) => number === openings && put($("confirmPayout"), text));
  }
  // An urgent cancel must not wait for the count.
  put($("confirmOrders"), orders ? "Counting the open orders…" : "");
  if (orders) {
    describeOrders(orders)
      .catch((error) => `The open orders could not be counted: ${error.message}`)
      .then((text) => number === openings && put($("confirmOrders"), text));
  }
  dialog.returnValue = "";
  dialog.showModal();
  return new Promise((resolve) => (dialog.onclose = () => resolve(dialog.returnValue === "yes")));
}

async function describePayout({symbol, perShare}) {
  const query = new URLSearchParams({symbol, per_share: perShare.replaceAll(",", "")});
  const found = await call("GET", `/v1/admin/payout?${query}`);
  const cash = (amount) => `${money(amount)} ${found.currency}`.trim();
  const holders = found.long_holders + found.short_holders;
  if (!holders) return "No account has a position, so nothing is paid.";
  const total = `${symbol} has ${counted(holders, "holder")}, and the total payment is ${cash(found.net)}.`;
  if (!found.short_holders) return total;
  return `${total} Long positions receive ${cash(found.to_long)}, and short positions pay ${cash(found.from_short)}.`;
}

async function describeOrders({account, user, side, ...exact}) {
  if (exact.symbol && !state.instruments.has(exact.symbol)) throw new Error(`${exact.symbol} is not a listed symbol`);
  const query = new URLSearchParams({limit: ORDERS_PER_REQUEST, ...(account && {account})});
  if (exact.order_id > 0) query.set("cursor", BigInt(exact.order_id) - 1n);
  const {orders, next} = await call("GET", `/v1/admin/orders?${query}`);
  const wanted = Object.entries({...exact, user: user?.toUpperCase()}).filter(([, value]) => value);
  const found = orders.filter((order) => order.side.startsWith(side ?? "") && wanted.every(([name, value]) => order[name] === value));
  if (exact.order_id) {
    const [order] = found;
    return order ? `Account ${order.account}: ${describeOrder({...order, order_qty: order.leaves_qty})}.` : "This order is not open.";
  }
  if (next) return `This can affect ${grouped(found.length)} of the first ${grouped(orders.length)} open orders. The others were not counted.`;
  if (!found.length) return "No such order is open at present.";
  const accounts = new Set(found.map((order) => order.account));
  return `This can affect ${counted(found.length, "open order")} of ${counted(accounts.size, "account")}.`;
}
