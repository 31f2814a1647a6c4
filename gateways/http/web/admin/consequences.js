// Classifies every administrative operation. One that can cancel orders, move money or lock a user
// out has a function here that describes its effect. An operation that is in neither list is
// treated as dangerous, and fails a test.
import {previewBust} from "./bust_preview.js";

/** These operations cancel no order and move no money, whatever their fields contain. */
export const HARMLESS = [
  "add-participant", "add-user", "add-public-key", "add-api-key", "add-session", "enable-user",
  "grant", "share-client-order-ids", "add-currency", "unkill", "add-instrument", "set-instrument",
  "set-tick-table", "assign-tick-table", "set-tick-size", "set-bands",
];

const DISCONNECT = "The open orders of a closed session are canceled if it uses cancel-on-disconnect.";
const TRIP = "An account that reaches a daily limit becomes close-only, which cancels orders that would enlarge a position.";
const STOPS = "Open orders stay in the book, but a stop order or leg that violates the setting can be canceled when it becomes active.";
const AUCTION_END = "An auction in progress can end, which executes or cancels its orders.";
const NO_TRADING = "Trading stops, and new orders are rejected.";
const PHASE_EFFECTS = {CONTINUOUS: "Trading begins, and crossing orders trade.", HALTED: NO_TRADING, CANCEL_ONLY: NO_TRADING, CLOSED: NO_TRADING};
const DAILY_FIELDS = ["max_day_loss", "max_day_value", "max_day_fills", "day_loss_from_close", "follow"];

/**
 * Each function receives the form's values as they are shown, and the venue's first currency. It
 * returns null if these values are harmless, and otherwise:
 *
 * - `action`: what will be done.
 * - `effect`: what follows from it.
 * - `details`: further sentences, if there are any.
 * - `orders`: the fields of the open orders that are at stake, if there are any.
 * - `payout`: the symbol and the amount per share, if the holders of an instrument are paid.
 *
 * A function that must read the venue first returns a promise.
 */
export const CONSEQUENCES = {
  "add-trader": (form, currency) => funding(`trader ${form.name}`, form, currency),
  "add-account": (form, currency) => funding(`account ${form.account}`, form, currency),
  deposit: (form, currency) => posting(cash(form.amount, form.currency ?? currency), form.account),
  "deposit-shares": (form) => ({...posting(`${form.quantity} ${form.symbol}`, form.account), effect: costOfShares(form)}),
  transfer: ({amount, symbol, currency, source, target}, first) => ({
    action: `Transfer ${symbol ? `${amount} ${symbol}` : cash(amount, currency ?? first)} from account ${source} to account ${target}`,
  }),
  bust: async (form) => ({
    ...await previewBust(form.match_id),
    effect: "Its cash, shares and fees are returned, and its orders are not reopened. Orders that depend on those shares can be canceled.",
  }),
  "set-fees": ({schedule, to}) => ({
    action: `Set fee schedule ${schedule}`,
    effect: `New orders of every account on this schedule pay these rates, in basis points, to account ${to}.`,
  }),
  "assign-fees": ({account, schedule}) => ({
    action: `Charge ${schedule === "0" ? "no fees" : `the fees of schedule ${schedule}`} for new orders of account ${account}`,
  }),
  "set-currency-rate": ({code, rate}, currency) => ({
    action: `Value 1 ${code} at ${cash(rate, currency)}`,
    effect: `No cash is converted, but the usage of limits changes. ${TRIP}`,
  }),

  "set-password": ({user}) => ({
    action: `Change the password of user ${user}`,
    effect: `The user's sessions are closed. ${DISCONNECT}`,
  }),
  "disable-user": ({user}) => ({
    action: `Disable user ${user}`,
    effect: "The user is logged out and cannot log in. The user's open orders are canceled, and all of the user's keys are revoked permanently.",
    orders: {user},
  }),
  "revoke-credential": ({user, number}) => ({
    action: `Revoke credential ${number} of user ${user}`,
    effect: `The sessions and streams that use it are closed. ${DISCONNECT}`,
  }),
  "revoke-api-key": (form) => ({action: `Revoke API key ${form.key_id}`, effect: "The streams that use it are closed."}),
  "set-session": (form) => (form.cancel_on_disconnect !== "yes" ? null : {
    action: `Turn on cancel-on-disconnect for session ${form.session}`,
    effect: "The session's open orders are canceled whenever it is logged out.",
  }),

  "set-limits": limits,
  "set-risk": limits,
  kill: ({scope, name = ""}) => ({
    action: `Turn on the kill switch of ${scope === "venue" ? "the whole venue" : `${scope} ${name}`}`,
    effect: "New orders and replaces are rejected. Open orders stay in the book, but a stop order is canceled when it is triggered.",
  }),
  restrict: ({symbol, account, lift, cancel}) => ({
    action: `${lift ? "Lift the restriction of" : "Restrict"} ${symbol} for ${account ? `account ${account}` : "all accounts"}`,
    effect: cancel ? "Every open order that violates the restriction is canceled." : lift ? "" : STOPS,
    orders: cancel && {symbol, account},
  }),
  "set-self-trade": ({account, mode}) => (mode === "none" ? null : {
    action: `Set the self-trade prevention of account ${account}`,
    effect: "Orders that would trade within the account or its group are canceled or reduced.",
  }),

  cancel({user, account, symbol, side}) {
    const owners = [user && `user ${user}`, account && `account ${account}`].filter(Boolean).join(" in ");
    const kind = side ? `${side.toLowerCase()} orders` : "orders";
    return {
      action: `Cancel the open ${kind} of ${owners || "all accounts"} in ${symbol ?? "all instruments"}`,
      orders: {user, account, symbol, side},
    };
  },
  "cancel-order": (form) => ({
    action: `Cancel order ${form.order_id}`,
    effect: "Orders that are linked to it can be canceled too.",
    orders: {order_id: form.order_id},
  }),

  "set-phase": ({symbol, phase}) => ({
    action: `Set the phase of ${symbol === "all" ? "all instruments" : symbol.replace(/^symbol:/, "")} to ${phase}`,
    effect: `${PHASE_EFFECTS[phase] ?? "Orders are collected, but not matched."} ${phase === "HALTED" ? "" : AUCTION_END}`.trim(),
  }),
  "start-day": ({date}) => ({
    action: date ? `Start the trading day ${date}` : "Start the next trading day",
    effect: "Sequence numbers and the usage of daily limits are reset, and earlier trades cannot be busted.",
  }),
  "end-day": () => ({action: "End the trading day", effect: "Trading stops, and all DAY orders expire.", orders: {time_in_force: "DAY"}}),
  "set-last-price": ({symbol, price}) => ({
    action: `Set the last price of ${symbol} to ${price}`,
    effect: "Positions are valued at this price. Stop orders, collars and price bands are measured against it.",
  }),
  "set-decimals": ({symbol, decimals}) => ({
    action: `Set the decimal places of quantities of ${symbol} to ${decimals}`,
    effect: "Quantity limits are not converted, and count the new smallest unit.",
  }),
  split: ({symbol, ratio}) => ({
    action: `Split ${symbol} into ${ratio.replace(":", " new for every ")} old`,
    effect: "All positions and prices are adjusted, and fractional shares are paid in cash. Orders that are partly filled or cannot be converted are canceled.",
    orders: {symbol},
  }),
  dividend: ({symbol, amount}) => ({
    action: `Pay a dividend of ${amount} per share of ${symbol}`,
    effect: "The last price falls by this amount, as do the orders that wait for a lower price. Earlier trades can no longer be busted. This cannot be undone.",
    payout: {symbol, perShare: amount},
    orders: {symbol},
  }),
  delist: ({symbol, price}) => ({
    action: `Delist ${symbol} at ${price} per share`,
    effect: "All open orders are canceled, and all positions are closed for cash. The instrument stays closed. This cannot be undone.",
    payout: {symbol, perShare: price},
    orders: {symbol},
  }),
};

/** What the user must confirm before the operation is sent, or null. */
export function consequenceOf(name, summary, form, currency) {
  if (HARMLESS.includes(name)) return null;
  return name in CONSEQUENCES ? CONSEQUENCES[name](form, currency) : {action: summary.replace(/\.$/, "")};
}

function cash(amount, currency) {
  return `${amount} ${currency.toUpperCase()}`.trim();
}

function posting(what, account) {
  if (what.startsWith("-")) return {action: `Withdraw ${what.slice(1)} from account ${account}`};
  return {action: `Deposit ${what} into account ${account}`};
}

function costOfShares({quantity, cost}) {
  if (quantity.startsWith("-")) return "";
  if (cost) return `Profits are measured from a total cost of ${cost}.`;
  return "No cost was entered, so the shares cost the current price. Profits are measured from that cost.";
}

function funding(party, form, currency) {
  const deposits = [/[1-9]/.test(form.cash ?? "") && cash(form.cash, currency), form.shares].filter(Boolean);
  const effect = form.shares ? "The shares cost their current price. Profits are measured from that cost." : "";
  return deposits.length ? {action: `Add ${party}, and deposit ${deposits.join(" and ")}`, effect} : null;
}

function limits(form) {
  const kind = form.user ? "user" : "account";
  const name = form[kind];
  const isDefault = name === "default";
  const canTrip = kind === "account" && DAILY_FIELDS.some((field) => field in form);
  const effect = form.cancel ? "Every open order that violates the new limits is canceled." : canTrip ? "" : STOPS;
  return {
    action: isDefault ? `Change the default limits of all ${kind}s` : `Change the limits${name ? ` of ${kind} ${name}` : ""}`,
    effect: canTrip ? `${effect} ${TRIP}`.trim() : effect,
    orders: (form.cancel || canTrip) && (isDefault ? {} : {[kind]: name}),
  };
}
