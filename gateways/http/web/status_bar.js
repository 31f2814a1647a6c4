// The status bar, which shows the nodes on every page. In a demo, it also shows the latency of the
// simulated traders, and has the button that kills the leader.
import {call} from "./api.js";
import {listNodes} from "./cluster_summary.js";
import {drawPulse, drawSail} from "./draw.js";
import {grouped} from "./numbers.js";
import {$, make, put, show} from "./rows.js";
import {isClusterUnknown, staleSince, state} from "./state.js";
import {clock, venueZone} from "./venue_time.js";

const POLL_MS = 250;
const SAMPLES_MAX = 240;
const demo = {samples: [], summary: "", failover: null, isWatched: false};

export function paintStatusBar() {
  const members = listNodes(state.cluster), leader = state.cluster?.leader, isUnknown = isClusterUnknown();
  const nodes = $("nodes");
  while (nodes.children.length < members.length) nodes.append(make("span"));
  while (nodes.children.length > members.length) nodes.lastChild.remove();
  members.forEach(({name, isUp}, index) => {
    const kind = isUnknown ? "" : name === leader ? "leads" : isUp ? "" : "down";
    put(nodes.children[index], kind === "leads" && innerWidth > 760 ? `${name} leader` : name, kind);
  });
  const since = state.me ? staleSince() : isUnknown ? state.clusterAt : 0;
  const isPaused = !isUnknown && !leader && members.some((node) => node.isUp);
  const silence = since ? `no data since ${clock(since)}` : "";
  const noNode = !isUnknown && members.length && members.every((node) => !node.isUp) ? "no leader: no node responds" : "";
  put($("age"), isPaused ? "no leader: trading is paused" : silence || noNode);
  show("zone", venueZone);
  document.body.classList.toggle("is-old", since > 0);
  drawPulse($("pulse"), demo.samples, demo.failover);
  for (const canvas of document.querySelectorAll(".sail")) {
    if (demo.failover) drawSail(canvas, demo.failover);
    else drawPulse(canvas, demo.samples);
  }
}

/** Follow the demo's audit. This ends after one request if the venue is not a demo. */
export function watchDemo() {
  if (!demo.isWatched) pollDemo();
  demo.isWatched = true;
}

async function pollDemo() {
  try {
    const audit = await call("GET", "/v1/demo");
    if (!audit) return;
    document.body.classList.add("is-demo");
    const sample = {at: Date.now(), usual: audit.usual_ms, longest: audit.longest_ms};
    demo.samples = [...demo.samples.slice(1 - SAMPLES_MAX), sample];
    put($("acknowledged"), grouped(audit.acknowledged));
    put($("usual"), `${audit.usual_ms.toFixed(1)} ms`);
    put($("lost"), audit.lost, audit.lost === "0" ? "zero" : "zero sell");
    put($("twice"), audit.duplicated, audit.duplicated === "0" ? "zero" : "zero sell");
    if (audit.said !== demo.summary) await showFailover(audit);
  } catch {
    // The next poll tries again.
  }
  setTimeout(pollDemo, POLL_MS);
}

/** Draw the last failover, with the user's own order if one waited for it. */
async function showFailover({said: summary, time_ms: demoNow}) {
  const {killed, at_ms: demoTime, new_orders_ms: gap, answers} = await call("GET", "/v1/demo/kill");
  const at = demoTime - demoNow + Date.now();
  const ownOrders = state.latencies.map(([sentAt, latency]) => [sentAt - at, latency]);
  const own = ownOrders.find(([sentAt, latency]) => sentAt < gap && sentAt + latency >= gap * 0.9);
  Object.assign(demo, {summary, failover: {killed, at, gap, answers, own}});
  for (const heading of document.querySelectorAll(".sentence")) put(heading, summary);
  put($("drawn"), "Each line is one order, from request to acknowledgment.");
  $("kill").ariaDisabled = null;
  if (location.hash !== "#cluster") $("lens").showPopover(); // That page has the same chart.
}

$("kill").onclick = () => {
  if ($("kill").ariaDisabled) return;
  $("kill").ariaDisabled = "true"; // It is enabled again when the failover has been drawn.
  call("POST", "/v1/demo/kill").catch(() => ($("kill").ariaDisabled = null));
};
