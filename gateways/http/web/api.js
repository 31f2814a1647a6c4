// Sends requests to the gateway that served the page.

const RESPONSE_MS = 8000;
const LOGIN_RESPONSE_MS = 60000; // Passwords are checked in turn, and a crowd can log in at once.
const RETRY_MS = 1000;
const CONSISTENT_QUERY = /^\/v1\/(orders|executions|rejections|admin)\b/;

// The newest event that the page knows of. Behind a proxy, another gateway may not have it yet.
let knownSeq = 0;

export function noteSeq(seq) {
  if (Number(seq) > knownSeq) knownSeq = Number(seq);
}

/** After a restore, the venue counts its events from an earlier number. */
export function forgetSeq() {
  knownSeq = 0;
}

export const withParameter = (path, name, value) => `${path}${path.includes("?") ? "&" : "?"}${name}=${value}`;

/** The path under which a proxy serves the gateway, such as "/exchange". It is usually empty. */
export const PREFIX = location.pathname.replace(/\/[^/]*$/, "");

/** The largest page of `/v1/admin/orders`. */
export const ORDERS_PER_REQUEST = 5000;

/** `onExpired` is called when the gateway no longer accepts the token. */
export const login = {token: "", onExpired: () => {}};

/** Return the response to a successful request. `body` is an object, or a string of JSON. */
export async function send(method, path, body, moreHeaders) {
  const {token} = login;
  if (method === "GET" && knownSeq && CONSISTENT_QUERY.test(path)) path = withParameter(path, "min_seq", knownSeq);
  const response = await fetch(PREFIX + path, {
    method,
    headers: {Authorization: `Bearer ${token}`, "Content-Type": "application/json", ...moreHeaders},
    body: typeof body === "object" ? JSON.stringify(body) : body,
    signal: AbortSignal.timeout(path === "/v1/tokens" ? LOGIN_RESPONSE_MS : RESPONSE_MS),
  });
  noteSeq(response.headers.get("Quorate-Seq"));
  if (response.ok) return response;
  const problem = await response.json();
  if (response.status === 401 && token === login.token) login.onExpired(problem);
  throw Object.assign(new Error(problem.detail), problem);
}

export async function call(...request) {
  return (await send(...request)).json();
}

/** Whether a failed request may still have taken effect. A browser's error has no code, or a number. */
export const isUnknown = ({code}) =>
  typeof code !== "string" || ["OUTCOME_UNKNOWN", "INTERNAL"].includes(code);

/** Whether a query that has failed in this way can succeed later. */
export const isTemporary = (error) => isUnknown(error) || [401, 412, 429, 503].includes(error.status);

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
