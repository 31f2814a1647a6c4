// Reads a number as people type or paste it, and refuses to guess if it has two meanings.
import {grouped, negated, padded, product} from "./numbers.js";

const LENGTH_MAX = 40;
const DECIMALS_MAX = 8;
const CURRENCY = /^[$€£¥]\s*|\s*[$€£¥]$/u;

/**
 * Return `{value}` with a plain decimal string, or `{problem}`, which is "invalid" or "ambiguous".
 * An ambiguous number also has its two `meanings`.
 *
 * `decimals` is the number of decimal places that the field has. It settles "1,000" and "1.000":
 * each is accepted only where the console itself would write it, and nobody could mean otherwise.
 * A price can have a currency sign, a quantity can end in "k", and cash can do both.
 */
export function readNumber(typed, {decimals, isPrice = false, isCash = false, isSigned = false}) {
  const invalid = {problem: "invalid"};
  if (typed.length > LENGTH_MAX) return invalid;
  let text = typed.replace(/[０-９．，＋－]/g, (wide) => wide.normalize("NFKC")).trim();
  const isNegative = /^[-−]/.test(text);
  if (isNegative && !isSigned) return invalid;
  text = text.replace(/^[-−+]\s*/, "");
  if (isPrice || isCash) text = text.replace(CURRENCY, "");
  const isInThousands = !isPrice && /k$/i.test(text);
  if (isInThousands) text = text.slice(0, -1).trimEnd();

  const parts = splitDigits(text.replace(/[\p{Zs}'’]/gu, " "), isInThousands ? Infinity : decimals);
  if (!parts) return invalid;
  if (parts.meanings) {
    const meanings = parts.meanings.map((meaning) => (isInThousands ? product(meaning, "1000") : meaning));
    return {problem: "ambiguous", meanings: isNegative ? meanings.map(negated) : meanings};
  }
  let value = padded(`${BigInt(parts.whole || "0")}.${parts.fraction}`, 0);
  if ((value.split(".")[1] ?? "").length > DECIMALS_MAX) return invalid;
  if (isInThousands) value = product(value, "1000");
  return {value: isNegative && value !== "0" ? `-${value}` : value};
}

/** Find the digits before and after the decimal separator. Spaces can only separate thousands. */
function splitDigits(text, decimals) {
  const doubtful = /^([1-9]\d{0,2})([.,])(\d{3})$/.exec(text);
  if (doubtful) {
    const [, before, separator, after] = doubtful;
    if (separator === "," && decimals < 3) return {whole: before + after, fraction: ""};
    if (separator === "." && decimals >= 3) return {whole: before, fraction: after};
    return {meanings: [padded(`${before}.${after}`, 0), before + after]};
  }
  const plain = /^(\d*)(?:[.,](\d*))?$/.exec(text);
  if (plain) return /\d/.test(text) ? {whole: plain[1], fraction: plain[2] ?? ""} : null;
  const withGroups = /^([1-9]\d{0,2}([., ])\d{3}(?:\2\d{3})*)(?:(?!\2)[.,](\d*))?$/.exec(text);
  return withGroups && {whole: withGroups[1].replace(/\D/g, ""), fraction: withGroups[3] ?? ""};
}

/** A browser pastes a line break as a space, which would join two cells of a column into one number. */
export function keepPastedLinesApart(event) {
  const lines = event.clipboardData.getData("text").trim().split(/[\r\n]+/);
  if (lines.length < 2 || event.target.type !== "text") return;
  event.preventDefault();
  document.execCommand("insertText", false, lines.join("\t"));
}

/** A sentence about a number that could not be read. `label` is the field's name in lower case. */
export function explain({problem, meanings}, typed, label, example) {
  if (problem !== "ambiguous") return `Enter ${/^[aeiou]/i.test(label) ? "an" : "a"} ${label} such as ${grouped(example)}.`;
  const [smaller, larger] = meanings;
  const hasTooManyDecimals = /\.\d{3}$/.test(smaller) && typed.includes(".");
  const advice = hasTooManyDecimals
    ? "has three decimal places. Use fewer, and no point between thousands"
    : `is ambiguous. Enter ${smaller} or ${larger}`;
  return `The ${label} ${typed.trim()} ${advice}.`;
}
