// Asks the venue for the result of a request whose response is missing, and returns the outcome
// that submissions.js describes. An error means that the venue cannot tell.
// docs/reference/deadlines.md has the rules on which each proof rests.
import {call, isTemporary, newClientOrderId, pause, persist, readAll} from "./api.js";
import {sendBy} from "./deadlines.js";
import {counted} from "./numbers.js";
import {isOpen} from "./state.js";
import {clock} from "./venue_time.js";
import {inWords} from "./words.js";

const LOOK_UP_MS = 500;
const REJECTED = "the request with this client_order_id was rejected: ";
const TOO_OLD = "The request has expired, but the venue no longer knows whether it took effect.";
const LACKS_SECRET = "The venue has processed the request, but tells its result only with the password,"
  + " which the console does not store. Check the user, and set the password again.";

export function inquire(request) {
  if (request.key) return askByKey(request);
  if (request.body?.client_order_id) return askByClientOrderId(request);
  return request.before ? askAboutOrder(request) : askAboutOpenOrders(request);
}

/** Return the `order` with this ID, or else the `error` that no later query would change. */
async function lookUp(clientOrderId, deadline) {
  const query = new URLSearchParams({client_order_id: clientOrderId, deadline});
  for (;;) {
    try {
      return {order: await call("GET", `/v1/orders/by-client-order-id?${query}`)};
    } catch (error) {
      if (error.is_final || !(error.certain_at || isTemporary(error))) return {error};
    }
    await pause(LOOK_UP_MS);
  }
}

/** Wait until the log has passed the deadline, and return whether that was recently. */
async function awaitDeadline({deadline}) {
  const {error} = await lookUp(newClientOrderId(), deadline);
  if (error.is_final === undefined) throw error;
  return error.is_final;
}

/**
 * Send a copy of an expired request, which cannot take effect. The venue returns the first outcome
 * of an idempotency key, and the gateway repeats a rejection of its own, which no log contains.
 */
function sendExpiredCopy(request) {
  return persist(async () => {
    try {
      return {response: await (await sendBy(request)).json()};
    } catch (error) {
      if (isTemporary(error) && error.code !== "INTERNAL") throw error;
      return {rejection: error};
    }
  });
}

/** Find the cause for a request that has certainly had no effect, and has left no rejection in the log. */
async function explain(request) {
  const {rejection} = await sendExpiredCopy(request);
  if (rejection && !["TOO_LATE", "INTERNAL"].includes(rejection.code)) return {rejection};
  const order = rejection?.order;
  return {noEffect: order && !isOpen(order) ? `The order is already ${inWords(order.ord_status)}.` : ""};
}

async function askByKey(request) {
  const isRecent = await awaitDeadline(request);
  const outcome = await sendExpiredCopy(request), {rejection} = outcome;
  if (!rejection) return outcome;
  if (rejection.code === "TOO_LATE") return isRecent ? {noEffect: ""} : {doubt: TOO_OLD};
  if (rejection.code === "IDEMPOTENCY_KEY_USED") return {doubt: LACKS_SECRET};
  // Any other error, such as that for a lost role, can precede the search for the key.
  if (rejection.applied === undefined && ![400, 422].includes(rejection.status)) throw rejection;
  return outcome;
}

async function askByClientOrderId(request) {
  const {order, error} = await lookUp(request.body.client_order_id, request.deadline);
  if (order) return {response: order};
  if (error.message.startsWith(REJECTED)) return {rejection: {...error, message: error.message.slice(REJECTED.length)}};
  if (error.is_final) return explain(request);
  return {doubt: error.is_final === false ? TOO_OLD : error.message};
}

/** A cancel has no ID, and neither has the change of an order that another program has named. */
async function askAboutOrder(request) {
  const {path, body, deadline, before} = request;
  const read = (part = "") => persist(() => call("GET", path + part));
  if (body || isOpen(await read())) await awaitDeadline(request);
  const order = await read();
  const hasValue = ([name, value]) =>
    name === "expire_at" ? Date.parse(order[name]) === Date.parse(value) : +order[name] === +value;
  if (body ? Object.entries(body).every(hasValue) : order.ord_status === "CANCELED") return {response: order};
  const {events} = await read("/events").catch(() => ({})); // An old order can lack its history.
  const meanwhile = events?.filter(({seq, time}) => +seq > before.channelSeq && time >= before.time && Date.parse(time) <= Date.parse(deadline));
  const mayHaveChanged = meanwhile?.some(({event}) => ["REPLACED", "CANCELED"].includes(event)) ?? order.seq !== before.orderSeq;
  if (body && mayHaveChanged) return {doubt: "The request has expired, and the order now has other values."};
  const rejected = meanwhile?.findLast(({event}) => event === "CANCEL_REJECTED");
  if (rejected) return {noEffect: `Rejected at ${clock(rejected.time)}, as the order's history shows: ${inWords(rejected.cause)}.`};
  return isOpen(order) ? explain(request) : {noEffect: `The order is already ${inWords(order.ord_status)}.`};
}

/** A mass cancel has no ID either. Orders after `lastOrderId` say nothing about it. */
async function askAboutOpenOrders(request) {
  await awaitDeadline(request); // Until then, the request could also cancel the user's next order.
  const orders = await persist(() => readAll("orders", {...request.body, open: true}));
  const left = orders.filter((order) => +order.order_id <= request.lastOrderId).length;
  if (!left) return {response: {}};
  const outcome = await explain(request), standing = `${counted(left, "order")} still open.`;
  if (outcome.rejection) return outcome;
  return left < request.count ? {doubt: standing} : {noEffect: standing}; // A mass cancel can outlast its deadline.
}
