// Formats prices, and steps through the tick table of the selected instrument.
import {decimal, padded, rounded, units} from "./numbers.js";
import {instrument} from "./state.js";

/** A price with at least the decimal places of the instrument's tick size. */
export const price = (text, symbol) => padded(text, instrument(symbol).digits);

/** An average price, which is rounded to two more decimal places than the tick size has. */
export const averagePrice = (text, symbol) =>
  price(rounded(text, instrument(symbol).digits + 2), symbol);

/** A price in integer units of the selected instrument. `asText` is the inverse. */
export const inUnits = (text) => units(text, instrument().price_digits);
export const asText = (value) => price(decimal(value, instrument().price_digits));

function tickAt(value) {
  const {ticks} = instrument();
  const row = ticks.findLast((one) => inUnits(one.price) <= value) ?? ticks[0];
  return inUnits(row?.tick ?? "1") || 1n;
}

export const nextTick = (value, isUp) => (isUp ? value + tickAt(value) : value - tickAt(value - 1n));
export const onTick = (value) => value - (value % tickAt(value));
export const isOnTick = (text) => units(asText(onTick(inUnits(text)))) === units(text);
