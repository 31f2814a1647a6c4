// The rows and columns of each table of the Admin page. A button in a row only fills in the form of
// an operation (operations.js).
import {ORDERS_PER_REQUEST} from "../api.js";
import {usersByAccount} from "./form_names.js";
import {grouped, money, rounded, total} from "../numbers.js";
import {mayPerform, showForm} from "./operations.js";
import {enforcedLimit, LIMIT_UNITS, QUANTITY_LIMITS} from "./quantity_limits.js";
import {make} from "../rows.js";
import {numbers} from "./sorted_table.js";
import {instrument, state} from "../state.js";
import {marketValue} from "../tables.js";
import {clock} from "../venue_time.js";
import {labelOf, verb} from "../words.js";

const ACCOUNTS_PER_REQUEST = 200;
const TRADES_PER_REQUEST = 1000;
const OF_VENUE = ["ADMINISTRATOR", "AUDITOR"];
const SIZE_LIMITS = ["max-order-qty", "max-order-value", "long-limit", "short-limit"];
const LIMITS_IN_COLUMNS = [
  "max_order_qty", "max_order_value", "long_limit", "short_limit", "max_open_orders", "max_exposure", "max_day_loss",
  "order_rate", "rate_window_ms", "cancel_reserve",
];
const CONNECTIONS_NOTE = "Connections are OUCH and FIX logins. The console, REST and gRPC use tokens, which are not tracked.";
const CAPACITY_NOTE = "The venue's owner can raise a capacity with the command oms admin capacity.";
const WARNING_PERCENT = 80;
const CASH_SETTING = /_(value|exposure|loss|price)$/;
const COUNT_SETTING = /^max_|_(limit|rate|reserve|ms|bps|ticks|size)$/;

/** Each offer is a label, an operation and the values for its form. Only what the role allows is shown. */
export function fillButtons(node, offers) {
  const allowed = offers.filter(([, operation]) => mayPerform(operation)), labels = allowed.map(([label]) => label);
  if (node.textContent !== labels.join("")) node.replaceChildren(...labels.map((label) => make("button", label)));
  allowed.forEach(([, operation, values], at) => (node.children[at].onclick = () => showForm(operation, values)));
}
const actions = (offersFor) => (row) => (td) => fillButtons(td, offersFor(row));
export const killSwitch = (isOn, scope, name) => (isOn ? ["Unkill", "unkill", {scope, name}] : ["Kill", "kill", {scope, name}]);
const switchText = (isOn) => (isOn ? ["on", "warn"] : ["off", "soft"]);
const count = (field) => numbers((row) => row[field]);
const amount = (field) => numbers((row) => row[field], 2);
const quantityLimit = (field) => numbers((row) => row[field], 0, enforcedLimit);
const isAdministrator = () => state.me.roles.includes("ADMINISTRATOR");
export const onlyAdministrator = (...offered) => (isAdministrator() ? offered : []);
const isConnection = (session) => session.is_logged_in && ["OUCH", "FIX"].includes(session.protocol);
const isKilled = (user) => user.sessions.some((one) => one.is_killed);

export const resumption = (symbol) => ["set-phase", {symbol, phase: "CONTINUOUS"}];
const exactSymbol = (symbol) => (symbol === "all" ? "symbol:all" : symbol);

const codesByDirectory = new WeakMap();
/** An account that has a longer name is shown with its code, so that the search finds both. */
function withCode(account) {
  const {directory} = state;
  if (!codesByDirectory.has(directory)) codesByDirectory.set(directory, new Map(directory.accounts.map((one) => [one.account, one.code])));
  const code = codesByDirectory.get(directory).get(account) ?? account;
  return code === account ? account : `${account} (${code})`;
}
function phaseText({phase, is_delisted: isDelisted, lasting_halt: halt}) {
  const remark = isDelisted ? " (delisted)" : halt ? " (until resumed)" : "";
  return [phase + remark, phase === "CONTINUOUS" ? "" : "warn"];
}
function settingText(name, value) {
  if (QUANTITY_LIMITS.includes(name)) return enforcedLimit(value);
  if (name in LIMIT_UNITS) return LIMIT_UNITS[name] === "MONEY" ? money(value) : grouped(value);
  if (CASH_SETTING.test(name)) return money(value);
  return COUNT_SETTING.test(name) ? grouped(value) : [value].flat().join(", ");
}
/** Lists the settings that have a value, except those in `shown`, which have a column of their own. */
function inList(settings, ...shown) {
  const isSet = ([name, value]) => !shown.includes(name) && value !== null && value !== false && String(value) !== "";
  const inText = ([name, value]) => (value === true ? labelOf(name) : `${labelOf(name)}: ${settingText(name, value)}`);
  return [Object.entries(settings).filter(isSet).map(inText).join("; "), "listed"];
}
function rate({order_rate: requests, rate_window_ms: windowMs, cancel_reserve: reserve}) {
  if (requests === null) return ["none", "soft"];
  return [`${grouped(requests)} in ${grouped(windowMs)} ms${reserve ? `, ${grouped(reserve)} for cancels` : ""}`, ""];
}
function otherLimits(one) {
  const restricted = Object.entries(one.restrictions).map(([symbol, names]) => `${symbol} ${names.join(" ")}`);
  return inList({
    ...Object.fromEntries(Object.entries(one).filter(([name]) => name in LIMIT_UNITS)),
    no_short_sales: !one.may_sell_short, restrictions: restricted, fee_schedule: one.fee_schedule,
    follows_default_of: one.follows.filter((name) => SIZE_LIMITS.includes(name)),
  }, ...LIMITS_IN_COLUMNS);
}
/** Cash and equity are in one currency, as on the Account page. */
function accountsOf(directory, accounts, currency) {
  const participants = new Map(directory.accounts.map((one) => [one.account, one.participant]));
  const users = usersByAccount(directory);
  return accounts.map((one) => {
    const cash = one.balances.find((balance) => balance.currency === currency)?.cash ?? "0";
    const values = one.positions.filter(({symbol}) => instrument(symbol).currency === currency).map(marketValue);
    const equity = rounded(total([cash, ...values]), 2);
    return {...one, users: users.get(one.account) ?? "", participant: participants.get(one.account) ?? "", cash, equity};
  });
}
const sessionsOf = ({users}) => users.flatMap((owner) => owner.sessions.map((one) => ({...one, user: owner.user, owner})));
/** Each row has a name, the values, and the operation and form that change them. */
function settingsOf({settings}) {
  const row = (name, values, ...form) => ({name, values, form});
  const {may_sell_short: maySellShort, ...ofAccounts} = settings.account_defaults;
  return [
    row("Default limits of accounts", {...ofAccounts, no_short_sales: !maySellShort}, "set-risk", {account: "default"}),
    row("Default limits of sessions", settings.session_defaults, "set-risk", {user: "default"}),
    ...settings.fee_schedules.map(({schedule, ...fees}) => row(`Fee schedule ${schedule}`, fees, "set-fees", {schedule, to: fees.to})),
    ...Object.entries(settings.currency_rates).map(([code, value]) => row(`Currency ${code}`, {rate: value}, "set-currency-rate", {code})),
    ...Object.entries(settings.tick_tables).map(([name, ticks]) => row(`Tick table ${name}`, {rows: ticks}, "set-tick-table", {name})),
  ];
}

/**
 * `paged` names the route that a table is read from, `limit` rows at a time. `listed` derives the
 * table's rows from the directory, the rows of that route and the selected currency. `whole` names a
 * route without pages, and the field of its response that has the rows. `roles` limits who sees the tab.
 */
export const VIEWS = {
  Accounts: {paged: "accounts", limit: ACCOUNTS_PER_REQUEST, listed: accountsOf, key: (one) => one.account, columns: {
    Account: (one) => withCode(one.account),
    Users: (one) => one.users,
    Participant: (one) => one.participant,
    Cash: amount("cash"),
    Equity: amount("equity"),
    Positions: numbers((one) => one.positions.filter(({qty}) => qty !== "0").length),
    "Open orders": count("live_orders"),
    "Kill switch": (one) => (one.trip ? ["tripped", "warn"] : switchText(one.is_killed)),
    " ": actions(({account, is_killed: isOn, trip}) => [
      ["Deposit", "deposit", {account}], ["Cancel orders", "cancel", {account}], killSwitch(isOn || trip, "account", account),
    ]),
  }},
  Users: {listed: ({users}) => users, key: (one) => one.user, note: CONNECTIONS_NOTE, columns: {
    User: (one) => one.user,
    Participant: (one) => one.participant,
    Role: (one) => labelOf((one.roles[0] ?? "").toLowerCase()),
    Accounts: (one) => Object.keys(one.accounts).join(", "),
    Status: (one) => (one.is_disabled ? ["disabled", "warn"] : ["active", "soft"]),
    Connections: (one) => [...new Set(one.sessions.filter(isConnection).map((it) => it.protocol))].join(", ") || ["none", "soft"],
    "Kill switch": (one) => switchText(isKilled(one)),
    " ": actions((one) => onlyAdministrator(
      ["Permissions", "grant", {user: one.user}],
      ...(one.roles.length && one.user !== state.me.user ? [] : [["Password", "set-password", {user: one.user}]]),
      ...(one.roles.length ? [] : [one.is_disabled ? ["Enable", "enable-user", {user: one.user}] : ["Disable", "disable-user", {user: one.user}]]),
      killSwitch(isKilled(one), "user", one.user),
    )),
  }},
  Sessions: {listed: sessionsOf, key: (one) => one.session_id, columns: {
    Session: (one) => String(one.session_id), User: (one) => one.user, Protocol: (one) => one.protocol,
    "Rate limit": (one) => rate(one.limits), "Open order limit": numbers((one) => one.limits.max_open_orders),
    Settings(one) {
      const {accounts, shares_client_order_ids_of: other} = one.owner;
      return inList({
        name: one.name, default_account: one.account, cancel_on_disconnect: one.cancel_on_disconnect, ...one.fix,
        permissions: Object.entries(accounts).map(([account, rights]) => `${account} (${rights.join(" ").toLowerCase()})`),
        client_order_ids_of: other,
      });
    },
    " ": actions((one) => onlyAdministrator(
      ["Change", "set-session", {session: one.session_id}], ["Limits", "set-risk", {user: one.user}],
      ["Credentials", "revoke-credential", {user: one.user}],
    )),
  }},
  Limits: {paged: "limits", limit: ACCOUNTS_PER_REQUEST, key: (one) => one.account, columns: {
    Account: (one) => withCode(one.account),
    "Order quantity": quantityLimit("max_order_qty"), "Order value": amount("max_order_value"),
    Long: quantityLimit("long_limit"), Short: quantityLimit("short_limit"), "Open orders": count("max_open_orders"),
    Exposure: amount("max_exposure"), "Daily loss": amount("max_day_loss"), "Rate limit": rate, Other: otherLimits,
    " ": actions(({account}) => [["Change", "set-risk", {account}]]),
  }},
  Instruments: {listed: ({instruments}) => instruments, key: (one) => one.symbol, columns: {
    Symbol: (one) => one.symbol,
    ISIN: (one) => one.isin ?? "",
    Currency: (one) => one.currency,
    Phase: phaseText,
    Restrictions: (one) => one.restrictions.join(", "),
    "Kill switch": (one) => switchText(one.is_killed),
    Settings: (one) => inList(
      {...one, decimals: one.decimals || null, split_ratio: one.split_ratio === "1:1" ? null : one.split_ratio},
      "symbol", "isin", "currency", "phase", "lasting_halt", "restrictions", "is_killed", "is_delisted",
    ),
    " ": actions(({symbol, is_killed: isOn, lasting_halt: halt}) => [
      ...(halt ? [["Resume", ...resumption(exactSymbol(symbol))]] : []),
      ["Phase", "set-phase", {symbol: exactSymbol(symbol)}],
      ["Change", "set-instrument", {symbol}], ["Restrict", "restrict", {symbol}],
      ...onlyAdministrator(killSwitch(isOn, "instrument", symbol)),
    ]),
  }},
  Settings: {listed: settingsOf, key: (one) => one.name, columns: {
    Setting: (one) => one.name, Values: (one) => inList(one.values),
    " ": actions((one) => onlyAdministrator(["Change", ...one.form])),
  }},
  Capacity: {roles: OF_VENUE, whole: ["capacity", "tables"], key: (one) => one.table, note: CAPACITY_NOTE, columns: {
    Table: (one) => one.table.replaceAll("_", "-"), Used: count("used"), Capacity: count("capacity"),
    Usage: (one) => [`${one.percent}%`, one.percent >= WARNING_PERCENT && one.table !== "trades" ? "warn" : ""],
    Ceiling: count("ceiling"), Freed: (one) => (one.is_freed ? "yes" : "never"),
  }},
  Orders: {paged: "orders", limit: ORDERS_PER_REQUEST, key: (one) => one.order_id, columns: {
    Order: (one) => one.order_id, Account: (one) => withCode(one.account), User: (one) => one.user ?? "",
    Symbol: (one) => one.symbol, Side: verb, Open: count("leaves_qty"), Price: amount("price"),
    " ": actions((one) => [["Cancel", "cancel-order", {order_id: one.order_id}]]),
  }},
  Trades: {roles: OF_VENUE, paged: "trades", limit: TRADES_PER_REQUEST, key: (one) => one.match_id, columns: {
    Trade: (one) => one.match_id, Time: (one) => clock(one.time), Symbol: (one) => one.symbol,
    Quantity: count("qty"), Price: amount("price"), Buyer: (one) => withCode(one.buyer), Seller: (one) => withCode(one.seller),
    Status: (one) => (one.is_busted ? ["busted", "warn"] : ""),
    " ": actions((one) => (one.is_busted ? [] : [["Bust", "bust", {match_id: one.match_id}]])),
  }},
};
