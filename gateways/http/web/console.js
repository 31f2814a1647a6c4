// Starts the console, switches its pages, and handles the keyboard shortcuts.
import * as account from "./account.js";
import * as admin from "./admin/admin.js";
import * as cluster from "./cluster.js";
import {watchCluster} from "./cluster_poll.js";
import {forgetInks} from "./draw.js";
import {ignoreLeftoverFocus} from "./focus.js";
import {ignoreRepeats} from "./gestures.js";
import {centerLadder} from "./market/ladder.js";
import * as market from "./market/market.js";
import * as orders from "./orders.js";
import {openPasswordDialog} from "./password.js";
import {followQuotes} from "./reference_data.js";
import {$, put} from "./rows.js";
import {onSelectionChange} from "./selection.js";
import {isAwaitingVenue, startSession} from "./session.js";
import {state} from "./state.js";
import {paintStatusBar, watchDemo} from "./status_bar.js";
import {beginOrder, discardChange} from "./market/ticket.js";
import {keepPastedLinesApart} from "./typed_numbers.js";
import {closeWatchlist, openWatchlist} from "./market/watchlist.js";

const PAGES = {market, orders, account, cluster, admin};
const PAINT_MS = 100;
const paintedAt = new Map();

const hasRole = () => state.me?.roles.length > 0;

function pageName() {
  if (isAwaitingVenue()) return "cluster"; // That page explains the outage.
  const wanted = location.hash.slice(1);
  if (Object.hasOwn(PAGES, wanted) && (wanted !== "admin" || hasRole())) return wanted;
  return hasRole() && !Object.keys(state.me.accounts).length ? "admin" : "market";
}

function paintHeader() {
  put($("me"), state.me.user);
  $("toAdmin").hidden = !hasRole();
  $("changePassword").hidden = false;
  $("logOut").hidden = false;
}

/** Before the login, only the status bar and the Cluster page have anything to show. */
function currentParts() {
  const pageParts = state.me || pageName() === "cluster" ? PAGES[pageName()].parts : [];
  return [...(state.me ? [[paintHeader, 500]] : []), [paintStatusBar, 250], ...pageParts];
}

/** Update each part of the current page that is due. */
function paint() {
  if (document.hidden) return;
  if (!$(pageName()).classList.contains("is-here")) return showPage(); // The user's role has changed.
  for (const [part, interval] of currentParts()) {
    if (performance.now() - (paintedAt.get(part) ?? -Infinity) < interval - PAINT_MS / 5) continue;
    paintedAt.set(part, performance.now());
    part();
  }
}

function showPage() {
  const name = pageName();
  document.body.classList.toggle("has-user", Boolean(state.me));
  if (!state.me) put($("me"), isAwaitingVenue() ? "Waiting for the venue…" : "");
  for (const page of document.querySelectorAll(".page")) page.classList.toggle("is-here", page.id === name);
  for (const link of document.querySelectorAll("nav a")) link.ariaCurrent = link.hash === `#${name}` ? "page" : null;
  if (name === "cluster") $("lens").hidePopover(); // That page has the same chart.
  paintedAt.clear();
  paint();
}

const SHORTCUTS = {
  b: () => beginOrder("BUY"),
  s: () => beginOrder("SELL"),
  l: () => $("ladder").focus(),
  c: centerLadder,
  "/": () => {
    if (pageName() === "admin") return $("adminSearch").focus();
    location.hash = "market";
    showPage();
    openWatchlist();
  },
  "?": () => $("keys").showModal(),
  ...Object.fromEntries(Object.keys(PAGES).map((name, index) => [index + 1, () => (location.hash = name)])),
};

addEventListener("keydown", (event) => {
  if (document.querySelector("dialog[open]") || event.ctrlKey || event.metaKey || event.altKey) return;
  const focused = document.activeElement; // The key may have removed a leftover focus.
  const isInField = focused.matches("input, form select"); // In any other list, a shortcut comes first.
  if (event.key === "Escape") {
    if (focused.matches("input, select")) focused.blur();
    discardChange();
    closeWatchlist();
    $("lens").hidePopover();
  } else if (!isInField && Object.hasOwn(SHORTCUTS, event.key)) {
    event.preventDefault();
    SHORTCUTS[event.key]();
  }
});

ignoreRepeats();
ignoreLeftoverFocus();
for (const id of ["ticket", "fields"]) $(id).addEventListener("paste", keepPastedLinesApart);
matchMedia("(prefers-color-scheme: dark)").onchange = forgetInks;
$("changePassword").onclick = openPasswordDialog;
$("help").onclick = () => $("keys").showModal();
addEventListener("hashchange", showPage);
document.addEventListener("visibilitychange", showPage); // A hidden page is not painted.
onSelectionChange(showPage); // Nothing of the previous selection stays on the screen.
setInterval(() => {
  paint();
  followQuotes();
}, PAINT_MS);
showPage();
watchCluster();
startSession(() => {
  showPage();
  watchDemo();
});
