// Reads again only the rows of the Admin page that an operation has named, so that an operation costs
// the same in a venue of any size. The page's periodic load (admin.js) finds any other effect.
import {ORDERS_PER_REQUEST, call} from "../api.js";

const OF_ALL = ["start-day", "end-day", "bust"];
const KEYWORDS = ["default", "venue", "all"];
const TABLES = {instruments: "symbol", accounts: "account", users: "user"};

/** Return the accounts, the user and the symbol in a form's values, or null if it concerns all. */
export function namedBy(operation, {account, source, target, user, symbol, scope, name, everything}) {
  if (OF_ALL.includes(operation) || everything || [account, user, symbol, scope].some((one) => KEYWORDS.includes(one))) return null;
  const kind = {"add-trader": "user", "add-user": "user"}[operation] ?? scope;
  const named = {account, user, instrument: symbol, ...(kind && {[kind]: name})};
  return {accounts: [named.account, source, target].filter(Boolean), user: named.user, symbol: named.instrument};
}

/** Return the directory with the named rows read again, and the accounts' names. */
export async function patchedDirectory(directory, {accounts: [account, ...others], user, symbol}) {
  const query = Object.entries({account, user, symbol}).filter(([, value]) => value);
  if (!query.length) return [directory, []];
  const part = await call("GET", `/v1/admin/directory?${new URLSearchParams(query)}`);
  const tables = Object.entries(TABLES).map(([table, key]) => [table, merged(directory[table], part[table], key)]);
  const participants = [...new Set([...directory.participants, ...part.participants])];
  return [{...part, ...Object.fromEntries(tables), participants}, [...part.accounts.map((one) => one.account), ...others]];
}

/** Return the rows of a route with pages, with those of these accounts read again. */
export async function patchedRows(paged, rows, accounts) {
  const limit = paged === "orders" ? ORDERS_PER_REQUEST : 1;
  for (const account of accounts) {
    const {[paged]: own} = await call("GET", `/v1/admin/${paged}?${new URLSearchParams({account, limit})}`);
    rows = paged === "orders" ? [...rows.filter((one) => one.account !== account), ...own] : merged(rows, own, "account");
  }
  return rows;
}

/** A known row keeps its place, and a new row is appended. */
const merged = (rows, changed, key) => [...new Map([...rows, ...changed].map((one) => [one[key], one])).values()];
