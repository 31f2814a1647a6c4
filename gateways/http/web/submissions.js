// Sends each order, change, cancel and administrative operation, and settles its outcome.
// A request is kept in the tab's storage from before it is sent until its outcome is certain, so a
// reload or a new login of the same user continues the inquiry (inquiries.js).
//
// A request has a `method`, a `path`, a `body`, the text `what`, and the `page` that reports it.
// The fields of the body that `secrets` names are never stored.
// An outcome has one of these fields:
//   response   The request was accepted. `isRepeat` is true if the venue called this copy a repeat.
//   rejection  The request was rejected with this error.
//   noEffect   The request has not taken effect and never will. The text is a known cause, or empty.
//   doubt      The venue cannot tell the outcome, for this reason.
import {call, isUnknown, persist} from "./api.js";
import {isTurnedAway, nextDeadline, sendBy} from "./deadlines.js";
import {inquire} from "./inquiries.js";
import {state} from "./state.js";
import {clock} from "./venue_time.js";

const STORED = "unsettled request ";
const RESTORED = Object.keys(sessionStorage).filter(isStoredRequest).sort();
let count = 0;

export function isStoredRequest(name) {
  return name.startsWith(STORED);
}

function store(request) {
  const {body, secrets = []} = request;
  const harmless = body && Object.fromEntries(Object.entries(body).filter(([name]) => !secrets.includes(name)));
  sessionStorage.setItem(request.id, JSON.stringify({...request, body: harmless}));
}

/** Send a request, and return its outcome. `onUnknown` receives a notice if that must be asked for. */
export async function submit(wanted, onUnknown) {
  const request = {...wanted, user: state.me.user};
  try {
    request.deadline = await nextDeadline();
  } catch (error) {
    return {noEffect: error.message};
  }
  request.id = `${STORED}${request.deadline} ${++count}`;
  store(request);
  let outcome;
  try {
    const response = await sendBy(request);
    outcome = {response: await response.json(), isRepeat: response.headers.has("Idempotent-Replayed")};
  } catch (error) {
    // A late request can be a browser's or a proxy's repeat of a request that was in time.
    const isOpenQuestion = isUnknown(error) || isTurnedAway(error) || error.code === "TOO_LATE";
    if (isOpenQuestion) return settle(request, onUnknown, error);
    outcome = {rejection: error};
  }
  sessionStorage.removeItem(request.id);
  return outcome;
}

/** Return the user's requests from before the page was loaded. Each is returned only once. */
export function takeUnsettled(page) {
  const requests = RESTORED.map((id) => JSON.parse(sessionStorage.getItem(id)));
  const own = requests.filter((request) => request?.user === state.me.user && request.page === page);
  for (const {id} of own) RESTORED.splice(RESTORED.indexOf(id), 1);
  return own;
}

/** Return the outcome of a request that has been sent. `error` is what its response said, if known. */
export async function settle(request, onUnknown, error = {}) {
  onUnknown([`No response yet. The outcome is unknown: ${request.what}`, "Do not send it again. The console is asking the venue."]);
  const failedAt = clock(state.cluster?.time ?? request.deadline);
  let outcome = await inquire(request).catch(({message}) => ({doubt: message}));
  const {user} = await persist(() => call("GET", "/v1/me")).catch(() => request);
  // Another user has logged in, so the answers may not concern this request. The page is reloading.
  if (user !== request.user) return new Promise(() => {});
  sessionStorage.removeItem(request.id);
  if (outcome.noEffect === "") {
    if (error.code === "UNAVAILABLE") outcome = {noEffect: `The venue was unavailable at ${failedAt}.`};
    else if (error.status === 401) outcome = {noEffect: "Your login had ended."};
    else if (error.status === 429) outcome = {rejection: error};
  }
  return {...outcome, wasUnknown: true};
}

/** The headline and the details of an outcome that has neither a response nor a rejection. */
export function describeFailure({what}, {noEffect, doubt}) {
  if (doubt) return [`The outcome is unknown: ${what}`, doubt];
  return [`The request had no effect: ${what}`, noEffect];
}
