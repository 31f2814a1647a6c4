// Logs the user in and out, and keeps the token and the reference data current.
import {call, isUnknown, login, persist} from "./api.js";
import {loadTrailingStops} from "./loading.js";
import {withdrawAfterOutage} from "./outages.js";
import {doubtUser, loadReferenceData, refreshReferenceData} from "./reference_data.js";
import {resumeRequests} from "./requests.js";
import {$, put} from "./rows.js";
import {restoreSelection} from "./selection.js";
import {state} from "./state.js";
import {connect} from "./stream.js";
import {isStoredRequest} from "./submissions.js";

const RENEW_MS = 300000;
const REFRESH_MS = 1000;

const dialog = $("login");
let isLoggedIn = false;
let needsPassword = false; // It is false while a stored token is being checked.
let isLoginWanted = false; // The user has asked for the dialog on the Cluster page.
let hasResumeFailed = false;
let isRefreshing = false;
let whyEnded = ""; // The end of the sentence about a login that has ended.
let onLogin = null;
let expiresAt = NaN; // The token's expiry, in the venue's time.

/** Whether the page was opened with a token, which the venue is unable to check at present. */
export const isAwaitingVenue = () =>
  !state.me && !needsPassword && (hasResumeFailed || Boolean(state.cluster && !state.cluster.leader));

function storeToken({token, expires_at: expiry}) {
  expiresAt = Date.parse(expiry);
  login.token = token;
  sessionStorage.token = token;
}

async function renewToken() {
  const {token} = login;
  const renewed = await call("POST", "/v1/tokens/renew");
  if (token === login.token) storeToken(renewed); // A change of the password may have replaced it.
}

/** Send a request that revokes the token and returns a new one. Others can get status 401 meanwhile. */
export async function replaceToken(request) {
  login.onExpired = () => {};
  try {
    const response = await request();
    storeToken(response);
    return response;
  } finally {
    login.onExpired = askForLogin;
  }
}

function askForLogin(problem) {
  whyEnded = /disabled/.test(problem?.detail) ? `, because ${problem.detail}.` : ". Please log in again.";
  isLoggedIn = false;
  needsPassword = true;
  showOrHideLogin();
}

/** The Cluster page needs no login, so the dialog covers it only on request. */
function showOrHideLogin() {
  $("logIn").hidden = !needsPassword;
  if (!needsPassword || (location.hash === "#cluster" && !isLoginWanted)) return dialog.close();
  if (dialog.open) return;
  $("confirm").close();
  if (!$("passwordOutcome").matches(".warn")) $("passwordDialog").close(); // An unknown outcome must be read.
  // The focus would return to this element, and a second Enter must not send an order.
  document.activeElement?.blur();
  put($("refused"), state.me ? `Your login has ended${whyEnded}` : "");
  dialog.showModal();
}

async function refresh() {
  if (!isLoggedIn || isRefreshing || document.hidden) return;
  isRefreshing = true;
  if (Date.parse(state.cluster?.time) > expiresAt) doubtUser();
  // After an error, the next refresh tries again. The status bar shows when the gateway is silent.
  await Promise.allSettled([refreshReferenceData(), loadTrailingStops()]);
  isRefreshing = false;
  restoreSelection();
}

async function enter() {
  const previousUser = state.me?.user;
  await loadReferenceData();
  if (previousUser && previousUser !== state.me.user) return location.reload();
  isLoggedIn = true;
  needsPassword = isLoginWanted = false;
  showOrHideLogin();
  restoreSelection();
  connect();
  resumeRequests();
  onLogin();
}

/** Log in with the token of the link or of this tab, or else ask for a password. */
export function startSession(listener) {
  onLogin = listener;
  login.onExpired = askForLogin;
  const linked = new URLSearchParams(location.hash.slice(1)).get("token");
  if (linked) history.replaceState(null, "", location.pathname);
  storeToken({token: linked || sessionStorage.token || ""});
  setInterval(() => isLoggedIn && renewToken().catch(() => {}), RENEW_MS);
  setInterval(refresh, REFRESH_MS);
  if (!login.token) return askForLogin();
  const resume = async () => {
    if (needsPassword || isLoggedIn) return; // The token was rejected, and the user has taken over.
    try {
      await renewToken();
      await enter();
    } catch (error) {
      hasResumeFailed = true;
      throw error;
    }
  };
  persist(resume).catch(askForLogin);
}

dialog.firstElementChild.onsubmit = async (event) => {
  event.preventDefault();
  try {
    const credentials = {user: $("user").value.trim(), password: $("password").value};
    storeToken(await call("POST", "/v1/tokens", credentials));
    $("password").value = "";
    await enter();
  } catch (error) {
    // The gateway does not reveal whether a user exists or is disabled.
    const refusal = error.code === "UNKNOWN_CREDENTIALS" ? `${error.message}, or the user is disabled` : error.message;
    put($("refused"), isUnknown(error) ? "The venue did not respond. Try again." : refusal);
    withdrawAfterOutage($("refused"), error);
  }
};
dialog.oncancel = (event) => event.preventDefault();
dialog.onclose = showOrHideLogin; // A browser obeys a second Escape anyway.
addEventListener("hashchange", showOrHideLogin);

$("logIn").onclick = () => {
  isLoginWanted = true;
  showOrHideLogin();
};
$("toCluster").onclick = () => {
  isLoginWanted = false;
  location.hash = "cluster";
  showOrHideLogin();
};

$("logOut").onclick = () => {
  isLoggedIn = false;
  for (const name of Object.keys(sessionStorage)) if (!isStoredRequest(name)) sessionStorage.removeItem(name);
  history.replaceState(null, "", location.pathname);
  location.reload();
};
