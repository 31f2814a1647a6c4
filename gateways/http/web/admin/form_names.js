// Matches the accounts and symbols in an administrative form with those of the venue, so that the
// confirmation shows the real names. The gateway judges any other name, which may be very new.
import {InvalidField} from "./form_values.js";
import {state} from "../state.js";

const CREATING = ["add-trader", "add-account", "add-instrument"];
const KEYWORDS = ["default", "venue", "all"];
const KINDS = {account: "account", source: "account", target: "account", to: "account", symbol: "instrument"};
const LISTED_ACCOUNT = /[^,\s](?:[^,]*[^,\s])?/g; // As in "a1, a2".
const LISTED_SYMBOL = /[^,;=\s]+(?=\s*=)/g; // As in "oak=1,000, elm=4".

const symbolOf = (typed) => match(typed, [...state.instruments.keys()]) ?? typed;

/** Return the texts of a form with the venue's letter case. It throws InvalidField. */
export function withKnownNames(operation, texts) {
  if (!state.directory) return texts;
  const resolved = {...texts};
  if (texts.accounts) resolved.accounts = texts.accounts.replace(LISTED_ACCOUNT, (typed) => accountName(typed, "accounts"));
  if (texts.shares) resolved.shares = texts.shares.replace(LISTED_SYMBOL, symbolOf);
  if (CREATING.includes(operation)) return resolved;
  for (const [field, kind] of Object.entries({...KINDS, name: texts.scope})) {
    const typed = texts[field];
    if (!typed || KEYWORDS.includes(typed)) continue;
    if (kind === "instrument") resolved[field] = symbolOf(typed);
    if (kind === "account") resolved[field] = accountName(typed, field);
  }
  return resolved;
}

/** The names of the users who have a permission on each account, by the account's name. */
export function usersByAccount({users}) {
  const grants = users.flatMap(({user, accounts}) => Object.keys(accounts).map((account) => ({user, account})));
  const groups = Map.groupBy(grants, ({account}) => account);
  return new Map([...groups].map(([account, group]) => [account, group.map(({user}) => user).join(", ")]));
}

/** Add the users to each account among a form's values, because short account names look alike. */
export function withUsers(shown) {
  if (!state.directory) return shown;
  const users = usersByAccount(state.directory);
  return Object.fromEntries(Object.entries(shown).map(([field, text]) => {
    const found = KINDS[field] === "account" && state.directory.accounts.find(({account, code}) => text === account || text === code);
    return [field, found && users.has(found.account) ? `${text} (used by ${users.get(found.account)})` : text];
  }));
}

/** Reject a form without a valid scope before it is confirmed. It throws InvalidField. */
export function checkScope(operation, {user, account, symbol, side, everything, scope, name}) {
  if (operation === "cancel" && Boolean(user || account || symbol || side) === Boolean(everything)) {
    throw new InvalidField("Either enter a user, account, symbol or side, or select Everything.", "everything");
  }
  if (operation === "set-risk" && Boolean(user) === Boolean(account)) {
    throw new InvalidField("Enter either an account or a user.", "account");
  }
  if (scope && scope !== "venue" && !name) throw new InvalidField(`Enter the name of the ${scope}.`, "name");
  if (operation === "disable-user" && state.directory?.users.some((one) => one.user === user.toUpperCase() && one.roles.length)) {
    throw new InvalidField("Only the venue's owner can disable a user who has a role.", "user");
  }
}

function accountName(typed, field) {
  const {accounts, users} = state.directory;
  const found = match(typed, [...Object.keys(state.accounts), ...accounts.flatMap(({account, code}) => [account, code])]);
  const user = users.find((one) => one.user === typed.toUpperCase());
  if (found || !user) return found ?? typed;
  const own = Object.keys(user.accounts).join(", ") || "none";
  throw new InvalidField(`${user.user} is a user, not an account. The user's accounts: ${own}.`, field);
}

/** The name itself, or else the only name that differs from it in letter case. */
function match(typed, names) {
  if (names.includes(typed)) return typed;
  const [first, second] = new Set(names.filter((name) => name.toUpperCase() === typed.toUpperCase()));
  return second ? null : first;
}
