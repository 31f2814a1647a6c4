// Calculates with amounts and formats them. An amount is a decimal string, and a calculation uses
// integers (BigInt), so that no digit is lost.

const EXACT_DIGITS = 12;

/** Convert to an integer: "107.5" with 4 digits is 1075000n. Anything but a number is 0. */
export function units(text, digits = EXACT_DIGITS) {
  if (!/^-?\d+(\.\d+)?$/.test(text)) return 0n;
  const [whole, fraction = ""] = String(text).split(".");
  return BigInt(whole + fraction.slice(0, digits).padEnd(digits, "0"));
}

/** The inverse of `units`, without trailing zeros. */
export function decimal(value, digits = EXACT_DIGITS) {
  const text = String(absolute(value)).padStart(digits + 1, "0");
  const point = text.length - digits;
  const fraction = text.slice(point).replace(/0+$/, "");
  return (value < 0n ? "-" : "") + text.slice(0, point) + (fraction && `.${fraction}`);
}

export const decimalsOf = (text) => (text.split(".")[1] ?? "").length;
export const absolute = (value) => (value < 0n ? -value : value);
export const negated = (text) => decimal(-units(text));
export const total = (texts) => decimal(texts.reduce((all, text) => all + units(text), 0n));
export const sum = (...texts) => total(texts);
export const product = (one, other) => decimal(units(one) * units(other), 2 * EXACT_DIGITS);
export const quotient = (one, other) =>
  decimal((units(one) * 10n ** BigInt(EXACT_DIGITS)) / units(other));

/** Round half away from zero. */
export function rounded(text, digits) {
  const value = units(text, digits + 1);
  return decimal((value + (value < 0n ? -5n : 5n)) / 10n, digits);
}

/** Add zeros up to this number of decimal places. No digit is removed. */
export function padded(text, digits) {
  const [whole, fraction = ""] = String(text).split(".");
  const shown = fraction.replace(/0+$/, "").padEnd(digits, "0");
  return shown ? `${whole}.${shown}` : whole;
}

/** Add thousands separators. */
export const grouped = (text) =>
  String(text).replace(/^-?\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ","));

/** An exact amount of money, with two decimal places, or four if it has fractions of a cent. */
export const money = (text) => grouped(padded(text, units(text) % units("0.01") ? 4 : 2));
export const cents = (text) => money(rounded(text, 2));

/** A profit or loss to the cent, as its text and its CSS class. */
export function profit(text) {
  const value = units(rounded(text, 2));
  if (!value) return [cents("0"), "soft"];
  return value > 0n ? [`+${cents(text)}`, "buy"] : [cents(text), "sell"];
}

/** A count with its noun, as in "1 order" and "1,100 orders". */
export const counted = (count, noun) => `${grouped(count)} ${noun}${count === 1 ? "" : "s"}`;
