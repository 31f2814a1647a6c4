// Page Administration, for users with a role: tables of the venue's state. A button in a row only fills in
// the form of an operation (operations.js). The table that is shown is read again every few seconds.
import {grouped} from "./numbers.js";
import {inWords, loadOperations, mayPerform, showForm} from "./operations.js";
import {loadReports} from "./reports.js";
import {$, choose, fillTable, make, put} from "./rows.js";
import {call, learnUser, seen} from "./venue.js";

const AGAIN_MS = 3000, ROWS = 50;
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
const isAdministrator = () => seen.me.roles.includes("ADMINISTRATOR");
const onlyAdministrator = (...offered) => (isAdministrator() ? offered : []);
const isKilled = (user) => user.sessions.some((one) => one.is_killed);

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
  Users: {listed: "users", key: (one) => one.user, columns: {
    User: (one) => one.user,
    Participant: (one) => one.participant,
    Role: (one) => inWords((one.roles[0] ?? "").toLowerCase()),
    Accounts: (one) => Object.keys(one.accounts).join(", "),
    "Logged in": (one) => [...new Set(one.sessions.filter((it) => it.is_logged_in).map((it) => it.protocol))].join(", "),
    "Kill switch": (one) => switchText(isKilled(one)),
    " ": actions((one) => onlyAdministrator(
      ["Permissions", "grant", {user: one.user}],
      ...(one.roles.length && one.user !== seen.me.user ? [] : [["Password", "set-password", {user: one.user}]]),
      killSwitch(isKilled(one), "user", one.user),
    )),
  }},
  Limits: {paged: "limits", key: (one) => one.account, columns: {
    Account: (one) => one.account,
    "Order quantity": amount("max_order_qty"), "Order value": amount("max_order_value"),
    Long: amount("long_limit"), Short: amount("short_limit"), "Open orders": amount("max_open_orders"),
    Exposure: amount("max_exposure"), "Daily loss": amount("max_day_loss"),
    " ": actions(({account}) => [["Change", "set-risk", {account}]]),
  }},
  Instruments: {listed: "instruments", key: (one) => one.symbol, columns: {
    Symbol: (one) => one.symbol,
    Currency: (one) => one.currency,
    Phase: (one) => [one.phase, one.phase === "CONTINUOUS" ? "" : "warn"],
    Restrictions: (one) => one.restrictions.join(", "),
    "Kill switch": (one) => switchText(one.is_killed),
    " ": actions(({symbol, is_killed: isOn}) => [
      ["Phase", "set-phase", {symbol}], ["Change", "set-instrument", {symbol}], ["Restrict", "restrict", {symbol}],
      ...onlyAdministrator(killSwitch(isOn, "instrument", symbol)),
    ]),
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
    await learnUser();
    const {user, roles, administration: obstacle} = seen.me;
    if (formsFor !== `${user} ${roles}`) {
      await Promise.all([loadOperations(load), loadReports()]);
      formsFor = `${user} ${roles}`;
    }
    $("admin").classList.toggle("is-off", Boolean(obstacle));
    if (obstacle) throw new Error(obstacle);
    const found = await call("GET", "/v1/admin/directory"), cursor = cursors.length ? `&cursor=${cursors.at(-1)}` : "";
    const page = paged ? await call("GET", `/v1/admin/${paged}?limit=${ROWS}${cursor}`) : {};
    if (number !== loads) return;
    [directory, rows, next] = [found, page[paged] ?? found[listed] ?? [], page.next];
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
