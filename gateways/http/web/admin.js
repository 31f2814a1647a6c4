// Page Administration, for users with a role: tables of the venue's state. A button in a row only fills in
// the form of an operation (operations.js). The table that is shown is read again every few seconds.
import {call} from "./api.js";
import {loadUser} from "./loading.js";
import {grouped} from "./numbers.js";
import {inWords, loadOperations, mayPerform, showForm} from "./operations.js";
import {loadReports} from "./reports.js";
import {$, choose, fillTable, make, put} from "./rows.js";
import {state} from "./state.js";

const AGAIN_MS = 3000, ROWS = 50;
const SIZE_LIMITS = ["max-order-qty", "max-order-value", "long-limit", "short-limit"];
let view = "Accounts", cursors = [], next = null, rows = [], directory = null;
let loadedAt = 0, loads = 0, isLoading = false, formsFor = "";

/** Each offer is a label, an operation and the values for its form. Only what the role allows is shown. */
function fillButtons(node, offers) {
  const allowed = offers.filter(([, operation]) => mayPerform(operation)), labels = allowed.map(([label]) => label);
  if (node.textContent !== labels.join("")) node.replaceChildren(...labels.map((label) => make("button", label)));
  allowed.forEach(([, operation, values], at) => (node.children[at].onclick = () => showForm(operation, values)));
}
const actions = (offersFor) => (row) => (td) => fillButtons(td, offersFor(row));
const killSwitch = (isOn, scope, name) => (isOn ? ["Unkill", "unkill", {scope, name}] : ["Kill", "kill", {scope, name}]);
const switchText = (isOn) => (isOn ? ["on", "warn"] : ["off", "soft"]);
const amount = (field) => (row) => (row[field] === null ? ["none", "soft"] : [grouped(row[field]), ""]);
const isAdministrator = () => state.me.roles.includes("ADMINISTRATOR");
const onlyAdministrator = (...offered) => (isAdministrator() ? offered : []);
const isKilled = (user) => user.sessions.some((one) => one.is_killed);

/** Lists the settings that have a value, except those in `shown`, which have a column of their own. */
function inList(settings, ...shown) {
  const isSet = ([name, value]) => !shown.includes(name) && value !== null && value !== false && String(value) !== "";
  const inText = ([name, value]) => (value === true ? inWords(name) : `${inWords(name)}: ${[value].flat().join(", ")}`);
  return [Object.entries(settings).filter(isSet).map(inText).join("; "), "listed"];
}
function rate({order_rate: requests, rate_window_ms: windowMs, cancel_reserve: reserve}) {
  if (requests === null) return ["none", "soft"];
  return [`${grouped(requests)} in ${grouped(windowMs)} ms${reserve ? `, ${grouped(reserve)} for cancels` : ""}`, ""];
}
function otherLimits(one) {
  const restricted = Object.entries(one.restrictions).map(([symbol, names]) => `${symbol} ${names.join(" ")}`);
  return inList({
    duplicate_window_ms: one.duplicate_window_ms, max_day_value: one.max_day_value, max_day_fills: one.max_day_fills,
    day_loss_from_close: one.day_loss_from_close,
    no_short_sales: !one.may_sell_short, restrictions: restricted, fee_schedule: one.fee_schedule,
    follows_default_of: one.follows.filter((name) => SIZE_LIMITS.includes(name)),
  });
}
const sessionsOf = ({users}) => users.flatMap(({user, sessions}) => sessions.map((one) => ({...one, user})));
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

const views = {
  Accounts: {paged: "accounts", key: (one) => one.account, columns: {
    Account: (one) => one.account,
    Participant: (one) => directory.accounts.find(({account}) => account === one.account)?.participant ?? "",
    Cash: (one) => one.balances.map(({cash, currency}) => `${grouped(cash)} ${currency}`.trim()).join(", "),
    Positions: (one) => String(one.positions.filter(({qty}) => qty !== "0").length),
    "Open orders": (one) => grouped(String(one.live_orders)),
    "Kill switch": (one) => (one.trip ? ["tripped", "warn"] : switchText(one.is_killed)),
    " ": actions(({account, is_killed: isOn, trip}) => [
      ["Deposit", "deposit", {account}], ["Cancel orders", "cancel", {account}], killSwitch(isOn || trip, "account", account),
    ]),
  }},
  Users: {listed: ({users}) => users, key: (one) => one.user, columns: {
    User: (one) => one.user,
    Participant: (one) => one.participant,
    Role: (one) => inWords((one.roles[0] ?? "").toLowerCase()),
    Accounts: (one) => Object.keys(one.accounts).join(", "),
    "Logged in": (one) => [...new Set(one.sessions.filter((it) => it.is_logged_in).map((it) => it.protocol))].join(", "),
    "Kill switch": (one) => switchText(isKilled(one)),
    " ": actions((one) => onlyAdministrator(
      ["Permissions", "grant", {user: one.user}],
      ...(one.roles.length && one.user !== state.me.user ? [] : [["Password", "set-password", {user: one.user}]]),
      killSwitch(isKilled(one), "user", one.user),
    )),
  }},
  Sessions: {listed: sessionsOf, key: (one) => one.session_id, columns: {
    Session: (one) => String(one.session_id), User: (one) => one.user, Protocol: (one) => one.protocol,
    "Rate limit": (one) => rate(one.limits), "Open orders": (one) => amount("max_open_orders")(one.limits),
    Settings(one) {
      const {accounts, shares_client_order_ids_of: other} = directory.users.find(({user}) => user === one.user);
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
  Limits: {paged: "limits", key: (one) => one.account, columns: {
    Account: (one) => one.account,
    "Order quantity": amount("max_order_qty"), "Order value": amount("max_order_value"),
    Long: amount("long_limit"), Short: amount("short_limit"), "Open orders": amount("max_open_orders"),
    Exposure: amount("max_exposure"), "Daily loss": amount("max_day_loss"), "Rate limit": rate, Other: otherLimits,
    " ": actions(({account}) => [["Change", "set-risk", {account}]]),
  }},
  Instruments: {listed: ({instruments}) => instruments, key: (one) => one.symbol, columns: {
    Symbol: (one) => one.symbol,
    Currency: (one) => one.currency,
    Phase: (one) => [one.phase, one.phase === "CONTINUOUS" ? "" : "warn"],
    Restrictions: (one) => one.restrictions.join(", "),
    "Kill switch": (one) => switchText(one.is_killed),
    Settings: (one) => inList(
      {...one, decimals: one.decimals || null, split_ratio: one.split_ratio === "1:1" ? null : one.split_ratio},
      "symbol", "currency", "phase", "restrictions", "is_killed",
    ),
    " ": actions(({symbol, is_killed: isOn}) => [
      ["Phase", "set-phase", {symbol: symbol === "all" ? "symbol:all" : symbol}],
      ["Change", "set-instrument", {symbol}], ["Restrict", "restrict", {symbol}],
      ...onlyAdministrator(killSwitch(isOn, "instrument", symbol)),
    ]),
  }},
  Settings: {listed: settingsOf, key: (one) => one.name, columns: {
    Setting: (one) => one.name, Values: (one) => inList(one.values),
    " ": actions((one) => onlyAdministrator(["Change", ...one.form])),
  }},
  Orders: {paged: "orders", key: (one) => one.order_id, columns: {
    Order: (one) => one.order_id, Account: (one) => one.account, User: (one) => one.user ?? "",
    Symbol: (one) => one.symbol, Side: (one) => one.side, Open: (one) => grouped(one.leaves_qty), Price: amount("price"),
    " ": actions((one) => [["Cancel", "cancel-order", {order_id: one.order_id}]]),
  }},
};

async function load() {
  const number = ++loads, {paged, listed} = views[view] ?? {};
  [isLoading, loadedAt] = [true, Date.now()];
  try {
    await loadUser();
    const {user, roles, administration: obstacle} = state.me;
    if (formsFor !== `${user} ${roles}`) {
      await Promise.all([loadOperations(load), loadReports()]);
      formsFor = `${user} ${roles}`;
    }
    $("admin").classList.toggle("is-off", Boolean(obstacle));
    if (obstacle) throw new Error(obstacle);
    const found = await call("GET", "/v1/admin/directory"), cursor = cursors.length ? `&cursor=${cursors.at(-1)}` : "";
    const page = paged ? await call("GET", `/v1/admin/${paged}?limit=${ROWS}${cursor}`) : {};
    if (number !== loads) return;
    [directory, rows, next] = [found, page[paged] ?? listed?.(found) ?? [], page.next];
    put($("adminProblem"), "");
  } catch (error) {
    if (number !== loads) return;
    [rows, next] = [[], null];
    put($("adminProblem"), error.message);
  }
  isLoading = false;
  paintTable();
}
function paintTable() {
  const {columns, key} = views[view] ?? {};
  $("overview").parentNode.hidden = !columns;
  $("reports").hidden = Boolean(columns);
  if (columns) fillTable($("overview"), columns, rows, key);
  $("earlier").hidden = !cursors.length;
  $("later").hidden = !next;
  if (!directory) return;
  const day = `Trading day ${directory.trading_date} is ${directory.is_day_open ? "open" : "closed"}.`;
  put($("venueState"), directory.is_killed ? `${day} The venue's kill switch is on.` : day, directory.is_killed ? "warn" : "soft");
  const [label, ...form] = killSwitch(directory.is_killed, "venue", "");
  fillButtons($("venueActions"), onlyAdministrator([`${label} the venue`, ...form]));
}
function turnTo(wanted) {
  [cursors, rows, next] = [wanted, [], null];
  $("overview").tBodies[0].replaceChildren();
  paintTable();
  load();
}
choose("views", (name) => {
  view = name;
  turnTo([]);
});
$("earlier").onclick = () => turnTo(cursors.slice(0, -1));
$("later").onclick = () => turnTo([...cursors, next]);

function paintAdministration() {
  if (!isLoading && Date.now() - loadedAt > AGAIN_MS) load();
  else paintTable();
}
export const parts = [[paintAdministration, 500]];
