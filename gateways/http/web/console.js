// The console: pages, keys, the strip that stands on each page. Ten times a second what is seen is brought
// up to date in place.
import * as account from "./account.js";
import * as admin from "./admin.js";
import * as cluster from "./cluster.js";
import {drawPulse, drawSail, forgetInks} from "./draw.js";
import * as market from "./market.js";
import {grouped} from "./numbers.js";
import * as orders from "./orders.js";
import {$, clock, put} from "./rows.js";
import * as ticket from "./ticket.js";
import {begin, call, GONE_MS, logIn, lookAt, seen, silentSince, untilDone} from "./venue.js";

const pages = {market, orders, account, cluster, admin};
const hasRole = () => seen.me?.roles.length > 0;
function pageName() {
  const wanted = location.hash.slice(1);
  if (Object.hasOwn(pages, wanted) && (wanted !== "admin" || hasRole())) return wanted;
  return hasRole() && !Object.keys(seen.me.accounts).length ? "admin" : "market";
}

function paintStrip() {
  const {members = [], leader} = seen.cluster ?? {}, nodes = $("nodes"), since = silentSince();
  while (nodes.children.length < members.length) nodes.append(document.createElement("span"));
  members.forEach(({name, silent_ms: silent}, i) => {
    const isLeader = name === leader, kind = isLeader ? "leads" : silent > GONE_MS ? "down" : "";
    put(nodes.children[i], isLeader && innerWidth > 760 ? `${name} leader` : name, kind);
  });
  const wait = members.length && !leader ? "no leader: trading is paused" : "";
  put($("age"), since ? `no data since ${clock(since)}` : wait);
  document.body.classList.toggle("is-old", since > 0);
  drawPulse($("pulse"), demo.beats, demo.kill);
  for (const canvas of document.querySelectorAll(".sail")) // if it is seen
    if (demo.kill) drawSail(canvas, demo.kill);
    else drawPulse(canvas, demo.beats);
}

// ---- a demo's robots say how long they wait, and have a leader to kill
const LOOK_MS = 250, BEATS_MAX = 240;
const demo = {beats: [], said: "", kill: null, isWatched: false};
async function watchDemo() {
  demo.isWatched = true;
  try {
    const now = await call("GET", "/v1/demo");
    if (!now) return; // this venue is none
    document.body.classList.add("is-demo");
    const beat = {at: Date.now(), usual: now.usual_ms, longest: now.longest_ms};
    demo.beats = [...demo.beats.slice(1 - BEATS_MAX), beat];
    put($("acknowledged"), grouped(now.acknowledged));
    put($("usual"), `${now.usual_ms.toFixed(1)} ms`);
    put($("lost"), now.lost, now.lost === "0" ? "zero" : "zero sell");
    put($("twice"), now.duplicated, now.duplicated === "0" ? "zero" : "zero sell");
    if (now.said !== demo.said) await showKill(now);
  } catch {
    // the next look will tell
  }
  setTimeout(watchDemo, LOOK_MS);
}
/** The picture of the last kill, with the order of one's own that waited longest. */
async function showKill({said, time_ms: time}) {
  const {killed, at_ms: then, new_orders_ms: gap, answers} = await call("GET", "/v1/demo/kill");
  const at = then - time + Date.now();
  const mine = seen.asked.map(([sent, took]) => [sent - at, took]);
  const own = mine.find(([sent, took]) => sent < gap && sent + took >= gap * 0.9);
  Object.assign(demo, {said, kill: {killed, at, gap, answers, own}});
  for (const one of document.querySelectorAll(".sentence")) put(one, said);
  put($("drawn"), "Each line is one order, from request to acknowledgment.");
  $("kill").ariaDisabled = null;
  if (pageName() === "cluster") return;
  $("lens").showPopover();
}
$("kill").onclick = () => {
  if ($("kill").ariaDisabled) return;
  $("kill").ariaDisabled = "true"; // until it is known what that did
  call("POST", "/v1/demo/kill").catch(() => ($("kill").ariaDisabled = null));
};

const painted = new Map();
function paint() {
  if (document.hidden || (!seen.symbol && pageName() !== "admin")) return;
  for (const [part, rest] of [[paintStrip, 250], ...pages[pageName()].parts]) {
    if (performance.now() - (painted.get(part) ?? -1e6) < rest - 20) continue;
    painted.set(part, performance.now());
    part();
  }
}
function showPage() {
  for (const page of document.querySelectorAll(".page")) page.classList.toggle("is-here", page.id === pageName());
  for (const link of document.querySelectorAll("nav a"))
    if (link.hash === `#${pageName()}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  if (pageName() === "cluster") $("lens").hidePopover(); // it has the same picture
  painted.clear();
  paint();
}

function showVenue() {
  if (!seen.me) return; // nobody has logged in yet
  $("toAdmin").hidden = !hasRole();
  $("whose").replaceChildren(...Object.keys(seen.accounts).map((name) => new Option(name)));
  $("symbol").replaceChildren(...[...seen.instruments.keys()].map((name) => new Option(name)));
  showPage();
  if (!demo.isWatched) watchDemo();
}
const askForLogin = () => $("login").open || $("login").showModal();
$("login").firstElementChild.onsubmit = async (event) => {
  event.preventDefault();
  try {
    await logIn($("user").value, $("password").value);
    $("password").value = "";
    $("login").close();
    showVenue();
  } catch (error) {
    put($("refused"), error.message);
  }
};
$("whose").onchange = () => lookAt({account: $("whose").value});
matchMedia("(prefers-color-scheme: dark)").onchange = forgetInks;
$("help").onclick = () => $("keys").showModal();
addEventListener("hashchange", showPage);
addEventListener("keydown", (event) => {
  if (event.key === "Escape") {
    ticket.escape();
    $("lens").hidePopover();
  }
  const isText = event.target.matches("input, select") || document.querySelector("dialog[open]");
  if (isText || event.ctrlKey || event.metaKey || event.altKey) return;
  const page = Object.keys(pages)[event.key - 1];
  if (page) location.hash = page;
  if (event.key === "?") $("keys").showModal();
  if (event.key === "c") market.center();
  if (event.key === "l") $("ladder").focus();
  if (event.key === "b" || event.key === "s") {
    ticket.beginOrder(event.key === "b" ? "BUY" : "SELL");
    event.preventDefault();
  }
});
setInterval(paint, 100);
showPage();
untilDone(() => begin(askForLogin).then(showVenue));
