// Page Cluster: the nodes, who led since when, and the gateways. The last kill of a demo is drawn by status_bar.js.
import {grouped} from "./numbers.js";
import {$, clock, fillTable, put} from "./rows.js";
import {NODE_DOWN_MS, state} from "./state.js";

const changeColumns = {
  Time: (one) => clock(one.time),
  Leader: (one) => [one.leader, "left"],
  " ": (one) => [`term ${one.term}`, "soft"],
};
const gatewayColumns = {
  Gateway: (one) => `${one.protocol} ${one.name ?? ""}`,
  Sessions: (one) => grouped(one.sessions),
};
function paintNode(card, one, newest) {
  const [name, role] = card.querySelectorAll("h2 > *"), isGone = one.silent_ms > NODE_DOWN_MS;
  const isLeader = one.name === state.cluster.leader, isOut = isGone || one.role === "fenced";
  put(name, one.name);
  const does = isGone ? "down" : isLeader ? "leader" : one.role;
  put(role, does, isOut ? "down" : isLeader ? "leads" : "");
  const isSame = isGone ? "unknown" : isOut ? "no" : "yes";
  const heard = isGone ? clock(Date.now() - one.silent_ms) : "now";
  const texts = [grouped(one.log_index), grouped(newest - one.log_index), heard, one.room, isSame];
  card.querySelectorAll("dd").forEach((figure, place) => put(figure, texts[place]));
}
function paintCluster() {
  if (!state.cluster) return;
  const {members, changes, gateways, leader, term} = state.cluster, cards = $("cards");
  const newest = Math.max(...members.map((one) => Number(one.log_index)));
  while (cards.children.length < members.length) cards.append($("node").content.cloneNode(true));
  while (cards.children.length > members.length) cards.lastElementChild.remove();
  members.forEach((one, i) => paintNode(cards.children[i], one, newest));
  fillTable($("history"), changeColumns, [...changes].reverse(), (one) => one.term);
  fillTable($("gateways"), gatewayColumns, gateways, (one) => gateways.indexOf(one));
  put($("term"), leader ? `${leader} is the leader in term ${term}` : "no leader: orders are not being processed");
}
export const parts = [[paintCluster, 250]];
