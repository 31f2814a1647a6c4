// Keeps an account's cash, positions and open orders, and prints them after each change.
// docs/protocols/feed.md specifies the protocol.
//
//     npm ci
//     node subscriber.js KEY_DIRECTORY ACCOUNT

import { randomBytes, randomInt } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { decode, encode } from "@msgpack/msgpack";
import { Dealer } from "zeromq";

const GET_STATUS = 1;
const FOLLOW_ACCOUNT = 40;
const [directory, account] = process.argv.slice(2);
if (!account) throw new Error("usage: node subscriber.js KEY_DIRECTORY ACCOUNT");
const read = (name) => readFileSync(join(directory, name), "utf8").trim();
const { nodes, accounts } = JSON.parse(read("feed.json"));
if (!(account in accounts)) throw new Error(`feed.json does not list the account ${account}`);

let cash, positions, orders;
let cursor = null;

function apply({ snapshot, events, holdings }) {
  if (snapshot) {
    console.error(`snapshot: ${snapshot.reason}`);
    orders = new Map((snapshot.orders ?? []).map((order) => [order.order_id, order]));
  }
  for (const event of events) {
    add(cash, event.currency ?? "", event.cash_change);
    add(positions, event.symbol, event.position_change);
    applyToOrders(event);
  }
  if (holdings) ({ cash, positions } = holdings);
}

function add(amounts, name, change = 0) {
  amounts[name] = BigInt(amounts[name] ?? 0) + BigInt(change);
  if (!amounts[name]) delete amounts[name];
}

function applyToOrders(event) {
  if (["ORDER_REJECTED", "CANCEL_REJECTED", "TRADE_BUSTED"].includes(event.event)) return;
  if (event.event === "ORDER_REPLACED" && !orders.has(event.order_id)) {
    const replaced = [...orders.values()].findLast(
      (one) => one.session_id === event.session_id && one.user_ref_num === event.orig_user_ref_num,
    );
    orders.delete(replaced?.order_id);
  }
  if (event.leaves_qty) orders.set(event.order_id, event);
  else orders.delete(event.order_id);
}

function print() {
  const open = Object.fromEntries([...orders].map(([id, order]) => [id, order.leaves_qty]));
  const asText = (_, value) => (typeof value === "object" ? value : String(value));
  console.log(JSON.stringify({ cash, positions, orders: open }, asText));
}

// Reads from one node until it fails, or until it leads and a follower may be available.
async function follow(node) {
  const socket = new Dealer({
    curveServerKey: read(`node-${node.node_id}.public`),
    curvePublicKey: read("login.public"),
    curveSecretKey: read("login.secret"),
    routingId: randomBytes(16).toString("hex"),
    ipv6: node.router.startsWith("["),
    immediate: true,
    linger: 0,
    sendTimeout: 2000,
    receiveTimeout: 7000,
  });
  socket.events.on("disconnect", () => socket.close());
  socket.events.on("handshake:error:auth", () => deny(node, "the venue rejects this key"));
  socket.connect(`tcp://${node.router}`);
  const request = async (...fields) => {
    await socket.send([randomBytes(8), encode(fields)]);
    const [, code, body] = await socket.receive();
    const response = decode(body, { useBigInt64: true });
    if (String(code) === "F") deny(node, response[0]);
    if (String(code) !== "1") throw new Error(response[0]);
    return response;
  };
  try {
    let [, , , leaderId] = await request(GET_STATUS);
    for (;;) {
      if (!leaderId) throw new Error("the node has no leader");
      const other = nodes.find((one) => one !== node && !(unusable.get(one) > Date.now()));
      if (leaderId === node.node_id && other) return other;
      const update = await request(FOLLOW_ACCOUNT, accounts[account], cursor);
      deniedSince.clear();
      apply(update);
      ({ cursor, leader_id: leaderId } = update);
      if (update.is_end && (update.events.length || update.holdings)) print();
    }
  } finally {
    socket.close();
  }
}

// A node that is starting also rejects keys, so only lasting denials of a majority are final.
function deny(node, reason) {
  if (!deniedSince.has(node)) deniedSince.set(node, Date.now());
  const limit = cursor ? 60_000 : 8000;
  const lasting = [...deniedSince.values()].filter((since) => Date.now() - since > limit);
  if (lasting.length > nodes.length / 2) {
    console.error(`access is denied: ${reason}`);
    process.exit(1);
  }
}

const deniedSince = new Map();
const unusable = new Map(); // A node that has failed is not preferred until this time.
for (let node = nodes[randomInt(nodes.length)]; ; ) {
  try {
    node = await follow(node);
  } catch (error) {
    console.error(`${node.node_id}: ${error.message}`);
    unusable.set(node, Date.now() + 30_000);
    node = nodes[(nodes.indexOf(node) + 1) % nodes.length];
    await sleep(100);
  }
}
