// Page Cluster: the nodes, who led since when, and the gateways. The last kill of a demo is drawn by status_bar.js.
import {listNodes, summarize} from "./cluster_summary.js";
import {grouped} from "./numbers.js";
import {$, fillTable, put} from "./rows.js";
import {isClusterUnknown, state} from "./state.js";
import {clock} from "./venue_time.js";

const changeColumns = {
  Time: (one) => clock(one.time),
  Leader: (one) => [one.leader, "left"],
  " ": (one) => [`term ${one.term}`, "soft"],
};
const gatewayColumns = {
  Gateway: (one) => `${one.protocol} ${one.name ?? ""}`,
  // Only HTTP and gRPC gateways have names. Their session exists even while no client is connected.
  Sessions: (one) => (one.name ? `${grouped(one.sessions)}, shared by all users` : grouped(one.sessions)),
};

function paintNode(card, {name, isUp, status}, newest) {
  const [title, role] = card.querySelectorAll("h2 > *"), figures = card.querySelectorAll("dd");
  const isLeader = name === state.cluster.leader, isFenced = status?.role === "fenced";
  put(title, name);
  if (isClusterUnknown()) put(role, "unknown", "");
  else if (!isUp || isFenced) put(role, isUp ? "fenced" : "down", "down");
  else put(role, isLeader ? "leader" : status.role, isLeader ? "leads" : "");
  if (!status) return figures.forEach((figure) => put(figure, "unknown"));
  const isCurrent = isUp && !isClusterUnknown();
  const heard = isCurrent ? "now" : clock(state.clusterAt - status.silent_ms);
  const isSame = isCurrent && isFenced ? "no" : isCurrent && state.cluster.leader ? "yes" : "unknown";
  const texts = [grouped(status.log_index), grouped(newest - status.log_index), heard, status.room, isSame];
  figures.forEach((figure, place) => put(figure, texts[place]));
}

function paintSummary() {
  if (isClusterUnknown()) {
    const text = `The gateway has not responded since ${clock(state.clusterAt)}, so the state of the nodes is unknown.`;
    return put($("summary"), text, "warn");
  }
  const {text, isHealthy} = state.cluster ? summarize(state.cluster) : {text: "Waiting for the gateway.", isHealthy: true};
  put($("summary"), text, isHealthy ? "" : "warn");
}

function paintCluster() {
  paintSummary();
  if (!state.cluster) return;
  const {members, changes, gateways, leader, term} = state.cluster, cards = $("cards");
  const nodes = listNodes(state.cluster), newest = Math.max(...members.map((one) => Number(one.log_index)));
  while (cards.children.length < nodes.length) cards.append($("node").content.cloneNode(true));
  while (cards.children.length > nodes.length) cards.lastElementChild.remove();
  nodes.forEach((node, index) => paintNode(cards.children[index], node, newest));
  cards.classList.toggle("is-unknown", isClusterUnknown());
  fillTable($("history"), changeColumns, [...changes].reverse(), (one) => one.term);
  $("gateways").hidden = !gateways;
  put($("whichGateways"), gateways ? "with active sessions" : "are listed only with a login and a leader");
  if (gateways) fillTable($("gateways"), gatewayColumns, gateways, (one) => gateways.indexOf(one));
  const leadership = leader ? `${leader} is the leader in term ${term}` : "no leader: orders are not being processed";
  put($("term"), isClusterUnknown() ? "" : leadership);
}

export const parts = [[paintCluster, 250]];
