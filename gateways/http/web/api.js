// Sends requests to the gateway that served the page. No request is ever sent twice.

const RESPONSE_MS = 8000;
const LOGIN_RESPONSE_MS = 60000; // Passwords are checked in turn, and a crowd can log in at once.
const RETRY_MS = 1000;
const LOOK_UP_MS = 500;
const ENTER_WITHIN_MS = 5000; // A request takes effect within this time of its arrival, or never.

/** The largest page of `/v1/admin/orders`. */
export const ORDERS_PER_REQUEST = 5000;

/** `onExpired` is called when the gateway no longer accepts the token. */
export const login = {token: "", onExpired: () => {}};

/** Return the response to a successful request. `body` is an object, or a string of JSON. */
export async function send(method, path, body, moreHeaders) {
  const {token} = login;
  const response = await fetch(path, {
    method,
    headers: {Authorization: `Bearer ${token}`, "Content-Type": "application/json", ...moreHeaders},
    body: typeof body === "object" ? JSON.stringify(body) : body,
    signal: AbortSignal.timeout(path === "/v1/tokens" ? LOGIN_RESPONSE_MS : RESPONSE_MS),
  });
  if (response.ok) return response;
  const problem = await response.json();
  if (response.status === 401 && token === login.token) login.onExpired();
  throw Object.assign(new Error(problem.detail), problem);
}

export async function call(...request) {
  return (await send(...request)).json();
}

/** Whether a failed request may still have taken effect. A browser's error has no code, or a number. */
export const isUnknown = ({code}) =>
  typeof code !== "string" || ["OUTCOME_UNKNOWN", "INTERNAL"].includes(code);

/** Whether a query that has failed in this way can succeed later. */
const isTemporary = (error) => isUnknown(error) || [401, 429, 503].includes(error.status);

export const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Repeat a query until it succeeds. It throws the first error that is not temporary. */
export async function persist(query) {
  for (;;) {
    try {
      return await query();
    } catch (error) {
      if (!isTemporary(error)) throw error;
    }
    await pause(RETRY_MS);
  }
}

/** Return the rows of all pages of a list. `name` is the last part of its path. */
export async function readAll(name, query) {
  const rows = [];
  let cursor = "0";
  while (cursor !== null) {
    const parameters = new URLSearchParams({...query, limit: 1000, cursor});
    const page = await call("GET", `/v1/${name}?${parameters}`);
    rows.push(...page[name]);
    cursor = page.next;
  }
  return rows;
}

export const newClientOrderId = () => `page-${Date.now()}-${Math.random().toString(36).slice(2, 8)}`;

/**
 * Return the order with this client order ID, or null once it is certain that there will be none.
 * That is when the log's time has passed `certainAt`, or the deadline named by the first response.
 */
export async function findOrder(clientOrderId, certainAt) {
  for (;;) {
    try {
      return await call("GET", `/v1/orders/by-client-order-id?client_order_id=${clientOrderId}`);
    } catch (error) {
      if (error.status === 404 && error.certain_at) {
        const logTime = Date.parse(error.certain_at) - ENTER_WITHIN_MS;
        if (certainAt && logTime > Date.parse(certainAt)) return null;
        certainAt ??= error.certain_at;
      } else if (!isTemporary(error)) throw error;
    }
    await pause(LOOK_UP_MS);
  }
}

/** Return when a request that has had no response can no longer take effect. */
export const awaitDeadline = (certainAt) => findOrder(newClientOrderId(), certainAt);
