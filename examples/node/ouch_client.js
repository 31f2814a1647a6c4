// Enters the limit orders on its standard input, each exactly once, also if a gateway or node fails.
// docs/protocols/ouch.md specifies the protocol. The program needs no package.
//
//     echo "B 100 ALDER 1.00" | OUCH_PASSWORD=SECRET node ouch_client.js GUEST HOST:PORT...

import { connect } from "node:net";
import { createInterface } from "node:readline";

const [user, ...gateways] = process.argv.slice(2);
const password = process.env.OUCH_PASSWORD;
if (!password || !gateways.length) fail("OUCH_PASSWORD, a user and a gateway are required");

const unanswered = new Map(); // These orders have no outcome yet, by UserRefNum.
let socket, nextUserRefNum;
let session = "";
let sequence = 0; // The next sequence number. At the first login, 0 skips earlier messages.
let isReady = false;
let isInputOver = false;

function fail(reason) {
  console.error(reason);
  process.exit(1);
}

function send(type, payload = "") {
  const packet = Buffer.concat([Buffer.from(`..${type}`), Buffer.from(payload)]);
  packet.writeUInt16BE(packet.length - 2);
  socket.write(packet);
}

function logIn(attempt) {
  const { hostname, port } = new URL(`tcp://${gateways[attempt % gateways.length]}`);
  let received = Buffer.alloc(0);
  socket = connect({ host: hostname.replace(/[[\]]/g, ""), port, noDelay: true });
  const heartbeats = setInterval(() => send("R"), 1000);
  const silence = setTimeout(() => socket.destroy(), 15_000);
  socket.on("data", (data) => {
    silence.refresh();
    received = Buffer.concat([received, data]);
    while (received.length >= 2 && received.length >= 2 + received.readUInt16BE()) {
      const end = 2 + received.readUInt16BE();
      onPacket(String.fromCharCode(received[2]), received.subarray(3, end));
      received = received.subarray(end);
    }
  });
  socket.on("error", (error) => console.error(error.message));
  socket.on("close", () => {
    isReady = false;
    clearInterval(heartbeats);
    clearTimeout(silence);
    setTimeout(logIn, 100, attempt + 1);
  });
  const position = session.padStart(10) + String(sequence).padStart(20);
  send("L", user.padEnd(6) + password.padEnd(10) + position);
}

function onPacket(type, payload) {
  if (type === "J") fail(`the login was rejected with reason ${payload}`);
  if (type === "Z") fail("the trading day has ended");
  if (type === "A") {
    session = payload.toString("ascii", 0, 10);
    sequence = Number(payload.toString("ascii", 10, 30));
    send("U", "Q"); // The response to this Account Query follows all missed messages.
  } else if (type === "S") {
    sequence += 1;
    onMessage(String.fromCharCode(payload[0]), payload);
  }
}

function onMessage(type, message) {
  if (!"QAJEC".includes(type)) return;
  const number = message.readUInt32BE(9);
  if (type === "A") console.log(`${number} accepted`);
  if (type === "J") console.log(`${number} rejected with code ${message.readUInt16BE(13)}`);
  if (type === "C") console.log(`${number} canceled ${message.readUInt32BE(13)}`);
  if (type === "E") {
    const price = (Number(message.readBigUInt64BE(17)) / 10_000).toFixed(4);
    console.log(`${number} filled ${message.readUInt32BE(13)} at ${price}`);
  }
  if ("AJ".includes(type) && unanswered.delete(number)) finish();
  if (type !== "Q") return;
  if (isInputOver && !unanswered.size) process.stdout.write("", () => process.exit(0));
  if (!isReady) for (const order of unanswered.values()) send("U", order);
  isReady = true;
  if (nextUserRefNum === undefined) {
    nextUserRefNum = number;
    createInterface({ input: process.stdin }).on("line", enter).on("close", () => finish(true));
  }
}

// The program exits at the response to a last query, which follows the immediate fills.
function finish(isOver = isInputOver) {
  isInputOver = isOver;
  if (isInputOver && isReady && !unanswered.size) send("U", "Q");
}

function enter(line) {
  const fields = line.match(/^([BSTE]) (\d+) (\S{1,8}) (\d+)(?:\.(\d{1,4}))?$/);
  if (!fields) fail(`"${line}" is not an order such as "B 100 ALDER 1.00"`);
  const [, side, quantity, symbol, whole, decimals = ""] = fields;
  const order = Buffer.alloc(47); // The last two bytes are the length of an empty appendage.
  order.write("O");
  order.writeUInt32BE(nextUserRefNum, 1);
  order.write(side, 5);
  order.writeUInt32BE(Number(quantity), 6);
  order.write(symbol.padEnd(8), 10);
  order.writeBigUInt64BE(BigInt(whole + decimals.padEnd(4, "0")), 18);
  order.write("0YPNN".padEnd(19), 26); // A displayed day order, with a blank ClOrdID.
  unanswered.set(nextUserRefNum++, order);
  if (isReady) send("U", order);
}

logIn(0);
