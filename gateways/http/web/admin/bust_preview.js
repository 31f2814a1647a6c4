// Finds the trade that a bust would reverse, and describes the effect on its two accounts.
import {call} from "../api.js";
import {InvalidField} from "./form_values.js";
import {grouped, money, negated, sum, units} from "../numbers.js";
import {instrument} from "../state.js";
import {clock} from "../venue_time.js";

/** Return the `action` and the `details` for the confirmation. It throws InvalidField. */
export async function previewBust(matchId) {
  const read = (path, query) => call("GET", `/v1/admin/${path}?${new URLSearchParams(query)}`).catch((error) => {
    throw new InvalidField(`Nothing was sent, because the trade could not be read: ${error.message}`);
  });
  const {trades: [trade]} = await read("trades", {cursor: BigInt(matchId) + 1n, limit: 1});
  if (trade?.match_id !== matchId) throw new InvalidField(`The current trading day has no trade ${matchId}.`, "match_id");
  if (trade.is_busted) throw new InvalidField(`Trade ${matchId} is already busted.`, "match_id");
  const [buyer, seller] = await Promise.all([trade.buyer, trade.seller].map(async (account) => (await read("accounts", {account})).accounts[0]));
  return {
    action: `Bust trade ${matchId}, in which ${trade.buyer} bought ${grouped(trade.qty)} ${trade.symbol} from ${trade.seller} at ${money(trade.price)}`,
    details: [`The trade was made at ${clock(trade.time)}.`, ...(trade.buyer === trade.seller ? [] : changes(trade, buyer, seller))],
  };
}

function changes({symbol, qty, value}, buyer, seller) {
  const cash = seller.balances.find((one) => one.currency === instrument(symbol).currency)?.cash ?? "0";
  const shortage = `${seller.account} must return ${money(value)}, but has only ${money(cash)} in cash.`;
  return [positionChange(buyer, symbol, negated(qty)), positionChange(seller, symbol, qty), ...(units(cash) < units(value) ? [shortage] : [])];
}

function positionChange({account, positions}, symbol, change) {
  const before = positions.find((one) => one.symbol === symbol)?.qty ?? "0", after = sum(before, change);
  const text = `The position of ${account} changes from ${grouped(before)} to ${grouped(after)}`;
  return units(after) < 0n ? `${text}, which is negative: the account will be short.` : `${text}.`;
}
