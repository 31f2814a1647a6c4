// The Admin page, for users with a role. It loads all rows of the selected table (admin_views.js), so
// that the search and the order cover them, and reads them again when they may have changed.
import {namedBy, patchedDirectory, patchedRows} from "./admin_changes.js";
import {fillButtons, killSwitch, onlyAdministrator, resumption, VIEWS} from "./admin_views.js";
import {call} from "../api.js";
import {grouped} from "../numbers.js";
import {loadOperations} from "./operations.js";
import {withdrawAfterOutage} from "../outages.js";
import {symbolList} from "./quantity_limits.js";
import {loadUser} from "../reference_data.js";
import {loadReports} from "./reports.js";
import {$, choose, put} from "../rows.js";
import {SortedTable} from "./sorted_table.js";
import {state} from "../state.js";

const PAUSE_MIN_MS = 3000;
const PAUSE_MAX_MS = 30000;
const PAUSE_FACTOR = 10; // A large table is read less often, because the gateway also serves orders.
const ROWS_STEP = 5000; // Further rows are loaded on request.
// Apart from the settings, these fields of `state.changes` affect a view's directory or rows.
const DIRECTORY_FOLLOWS = {Users: "logins", Instruments: "events"};
const ROWS_FOLLOW = {Accounts: "events", Orders: "events", Trades: "events", Capacity: "events"};

const table = new SortedTable($("overview"), $("adminSearch"), $("adminPages"));
let view = "Accounts";
let rowsWanted = ROWS_STEP;
let loaded = null; // The rows of the view's route, and the cursor of any that remain.
let loads = 0;
let dueAt = 0;
let earliestAt = 0; // After an operation, the next load is due at this time.
let loading = null;
let formsFor = "";
let loadedChanges = null; // The value of `state.changes` before the last load.

const hasChanged = (field = "settings") =>
  !loaded || !loadedChanges || [field, "settings"].some((name) => loadedChanges[name] !== state.changes?.[name]);

function load({keepsDirectory = false} = {}) {
  loading = loadAll(keepsDirectory);
}

async function loadAll(keepsDirectory) {
  const {changes} = state;
  const number = ++loads;
  const startedAt = performance.now();
  const isCurrent = () => number === loads;
  dueAt = Infinity;
  try {
    if (!keepsDirectory) await loadForms();
    const [directory, found] = await Promise.all([
      keepsDirectory ? state.directory : call("GET", "/v1/admin/directory"),
      readRows(isCurrent),
    ]);
    if (!isCurrent()) return;
    [state.directory, loaded, loadedChanges] = [directory, found, changes];
    put($("adminProblem"), "");
  } catch (error) {
    if (!isCurrent()) return;
    loaded = null;
    put($("adminProblem"), error.message);
  }
  const pause = loaded ? PAUSE_FACTOR * (performance.now() - startedAt) : 0;
  earliestAt = performance.now() + Math.min(PAUSE_MAX_MS, pause);
  dueAt = Math.max(earliestAt, performance.now() + PAUSE_MIN_MS);
  showView();
}

async function showChange(operation, values) {
  const named = namedBy(operation, values);
  if (named) await loading; // Its rows can be older than the operation.
  if (!named || !loaded) return load();
  if (dueAt === Infinity) return; // A later load has begun.
  const number = loads, {paged} = VIEWS[view] ?? {};
  try {
    const [directory, accounts] = await patchedDirectory(state.directory, named);
    const rows = paged && view !== "Trades" ? await patchedRows(paged, loaded?.rows ?? [], accounts) : loaded?.rows;
    if (number !== loads) return;
    [state.directory, loaded.rows] = [directory, rows];
    showView();
  } catch (error) {
    // The form of a rejected operation can contain an invalid or unknown name.
    if (![400, 404].includes(error.status)) put($("adminProblem"), error.message);
    withdrawAfterOutage($("adminProblem"), error);
  }
  if (number === loads) dueAt = earliestAt;
}

async function loadForms() {
  await loadUser();
  const {user, roles, administration: obstacle} = state.me;
  if (formsFor !== `${user} ${roles}`) {
    await Promise.all([loadOperations(showChange), loadReports()]);
    formsFor = `${user} ${roles}`;
    showTabs(roles);
  }
  $("admin").classList.toggle("is-off", Boolean(obstacle));
  if (obstacle) throw new Error(obstacle);
}

function showTabs(roles) {
  const tabs = [...$("views").children];
  for (const tab of tabs) tab.hidden = VIEWS[tab.textContent]?.roles?.every((role) => !roles.includes(role)) ?? false;
  if (tabs.some((tab) => tab.hidden && tab.textContent === view)) tabs[0].click();
}

async function readRows(isCurrent) {
  const {paged, limit, whole: [route, field] = []} = VIEWS[view] ?? {};
  if (route) return {rows: (await call("GET", `/v1/admin/${route}`))[field], next: null};
  const rows = [];
  let next = paged ? "" : null;
  while (next !== null && rows.length < rowsWanted && isCurrent()) {
    const page = await call("GET", `/v1/admin/${paged}?limit=${limit}${next && `&cursor=${next}`}`);
    rows.push(...page[paged]);
    ({next} = page);
  }
  return {rows, next};
}

function showView() {
  if (state.directory) showVenue(state.directory);
  const {columns = {}, key, listed} = VIEWS[view] ?? {};
  const isTable = view in VIEWS;
  for (const node of [$("overview").parentNode, $("adminSearch")]) node.hidden = !isTable;
  $("reports").hidden = isTable;
  $("loadMore").hidden = !loaded?.next;
  const rows = loaded ? (listed?.(state.directory, loaded.rows, $("adminCurrency").value) ?? loaded.rows) : [];
  table.show({name: view, columns, key, rows, note: isTable && noteOn(rows)});
}

function noteOn(rows) {
  if (!loaded) return dueAt === Infinity ? "Loading…" : "";
  if (loaded.next) return `Only the first ${grouped(rows.length)} rows are loaded, searched and sorted.`;
  return rows.length ? VIEWS[view].note : "There are none.";
}

function showVenue({trading_date: date, is_day_open: isOpen, is_killed: isKilled, currencies, instruments}) {
  const day = `Trading day ${date.replace(/(....)(..)(..)/, "$1-$2-$3")} is ${isOpen ? "open" : "closed"}.`;
  const {MARKET: withMarket, INSTRUMENT: byName} = Object.groupBy(instruments, (one) => one.lasting_halt);
  const warnings = [
    isKilled && "The venue's kill switch is on.",
    withMarket && "The market is halted until it is resumed.",
    byName && `Trading in ${symbolList(byName)} is halted until it is resumed on the tab Instruments.`,
  ].filter(Boolean);
  put($("venueState"), [day, ...warnings].join(" "), warnings.length ? "warn" : "soft");
  const [, ...form] = killSwitch(isKilled, "venue", "");
  fillButtons($("venueActions"), onlyAdministrator(
    [`Turn ${isKilled ? "off" : "on"} the venue's kill switch`, ...form],
    ...(withMarket ? [["Resume the market", ...resumption("all")]] : []),
  ));
  const select = $("adminCurrency");
  if (select.textContent !== currencies.join("")) select.replaceChildren(...currencies.map((code) => new Option(code)));
  select.hidden = view !== "Accounts" || !select.textContent;
}

choose("views", (name) => {
  [view, rowsWanted, loaded] = [name, ROWS_STEP, null];
  load();
  showView();
});
$("adminCurrency").onchange = showView;
$("loadMore").onclick = () => {
  rowsWanted += ROWS_STEP;
  load();
};

function paintAdministration() {
  const keepsDirectory = !hasChanged(DIRECTORY_FOLLOWS[view]);
  if (performance.now() >= dueAt && (!keepsDirectory || hasChanged(ROWS_FOLLOW[view]))) load({keepsDirectory});
  if (loaded) table.paint();
  else showView();
}
export const parts = [[paintAdministration, 500]];
