// The dialog in which users change their own password. This tab stays logged in with a new token.
import {isUnknown} from "./api.js";
import {isTurnedAway, nextDeadline, sendBy} from "./deadlines.js";
import {$, put} from "./rows.js";
import {replaceToken} from "./session.js";
import {state} from "./state.js";
import {capitalized} from "./words.js";

const UNKNOWN = "It is not known whether the password was changed. If you are logged out, log in with the new password.";
const dialog = $("passwordDialog");
let isSending = false;

export function openPasswordDialog() {
  $("passwordUser").value = state.me.user; // A password manager stores the password under this name.
  $("passwordFields").hidden = $("savePassword").hidden = false;
  put($("passwordOutcome"), "");
  dialog.showModal();
}

function reject(text, input) {
  put($("passwordOutcome"), text, "sell");
  input?.focus();
  input?.select();
}

async function changePassword() {
  const body = {current_password: $("currentPassword").value, new_password: $("newPassword").value};
  if (body.new_password !== $("repeatedPassword").value) return reject("The two new passwords differ.", $("repeatedPassword"));
  put($("passwordOutcome"), "Changing the password…", "soft");
  try {
    const request = {method: "POST", path: "/v1/me/password", body, deadline: await nextDeadline()};
    const {notes} = await replaceToken(async () => (await sendBy(request)).json());
    put($("passwordOutcome"), ["Your password has been changed", ...notes].map(asSentence).join(" "), "buy");
    $("passwordForm").reset();
    $("passwordFields").hidden = $("savePassword").hidden = true;
    $("closePassword").focus();
  } catch (error) {
    const input = {WRONG_PASSWORD: $("currentPassword"), MALFORMED: $("newPassword")}[error.code];
    // A change revokes the token, so the browser's repeat of a successful change gets status 401.
    if (isUnknown(error) || (isTurnedAway(error) && error.status !== 429)) put($("passwordOutcome"), UNKNOWN, "warn");
    else reject(asSentence(error.message), input);
  }
  if (!dialog.open) dialog.showModal(); // Closing the dialog does not stop the request, so show its outcome.
}

const asSentence = (text) => capitalized(text.replaceAll("_password", " password").replace(/\.?$/, "."));

$("passwordForm").onsubmit = async (event) => {
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  await changePassword();
  isSending = false;
};
$("closePassword").onclick = () => dialog.close();
dialog.onclose = () => $("passwordForm").reset();
