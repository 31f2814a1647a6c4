// Reads the fields of an administrative form. Every number goes through the order ticket's reader,
// with the decimal places of what the number means: cash, a quantity, a price, a rate or a count.
import {decimalsOf, grouped, money} from "../numbers.js";
import {instrument} from "../state.js";
import {explain, readNumber} from "../typed_numbers.js";

/** The text of a field cannot be read. `field` is the field's name. */
export class InvalidField extends Error {
  constructor(message, field = "") {
    super(message);
    this.field = field;
  }
}

// A unit has the options of `readNumber`, an example, and the function that formats its values.
const COUNT = {decimals: 0, isWhole: true, example: "1000"};
const ID = {...COUNT, example: "17", format: String};
const CASH = {decimals: 2, isCash: true, example: "1000.00", format: money};
const FRACTION = {decimals: 3, example: "1.5"};
// It takes no currency sign, because the amount is in the instrument's currency whatever is typed.
const PER_SHARE = {decimals: 6, example: "0.485"};
const PAYING_HOLDERS = ["dividend", "delist"];
const signed = (unit) => ({...unit, isSigned: true});
const quantity = ({symbol = ""}) => ({decimals: decimalsOf(instrument(symbol).lot_size), example: "1000"});

function price({symbol = "", tick_size: typedTick = ""}) {
  const {value: tick} = readNumber(typedTick, {decimals: 2, isPrice: true});
  return {decimals: tick ? decimalsOf(tick) : instrument(symbol).digits, isPrice: true, example: "0.05"};
}

/** The units of decimal fields, as functions of the form's texts. Any other decimal field is cash. */
const UNITS = {
  amount: (texts) => signed(texts.symbol ? quantity(texts) : CASH),
  quantity: (texts) => signed(quantity(texts)),
  lot_size: (texts) => ({...quantity(texts), ...(texts.decimals && {decimals: Number(texts.decimals)})}),
  price,
  reference_price: price,
  tick_size: price,
  rate: () => FRACTION,
  seconds: () => FRACTION,
  maker: () => signed(FRACTION),
  taker: () => signed(FRACTION),
};
const COMPOUND_READERS = {shares: readShares, rows: readTickRows, ratio: readRatio};

/**
 * Read the fields that have a text. Return their `values` for the request, and the same values as
 * they are `shown` to the user, both by name. It throws InvalidField.
 */
export function readForm(operation, fields, texts) {
  const [values, shown] = [{}, {}];
  for (const field of fields.filter(({name, isRequired}) => texts[name] || isRequired)) {
    try {
      [values[field.name], shown[field.name]] = readField(operation, field, texts);
    } catch (error) {
      throw Object.assign(error, {field: field.name});
    }
  }
  return {values, shown};
}

function readField(operation, {name, type, format, numeric}, texts) {
  const [text, label] = [texts[name], name.replaceAll("_", " ")];
  if (!text) throw new InvalidField(`The ${label} is required.`);
  if (format === "password") return [text, "(hidden)"];
  if (type === "boolean") return text === "true" ? [true, "yes"] : [false, "no"];
  if (name in COMPOUND_READERS) return COMPOUND_READERS[name](text);
  if (type === "array") return [text.split(",").map((item) => item.trim()).filter(Boolean), text];
  if (!numeric) return [text, text];
  const unit = numeric === "integer" ? integerUnit(name) : decimalUnit(operation, name, texts);
  const value = readIn(unit, text, label);
  return [type === "number" ? Number(value) : value, (unit.format ?? grouped)(value)];
}

const integerUnit = (name) => (name.endsWith("_id") || name === "key" ? ID : COUNT);
const decimalUnit = (operation, name, texts) => (PAYING_HOLDERS.includes(operation) ? PER_SHARE : (UNITS[name]?.(texts) ?? CASH));

function readIn(unit, text, label) {
  const result = readNumber(text, {...unit, isSigned: true});
  if (result.problem) throw new InvalidField(explain(result, text, label, unit.example));
  if (!unit.isSigned && result.value.startsWith("-")) throw new InvalidField(`The ${label} must not be negative.`);
  if (unit.isWhole && result.value.includes(".")) throw new InvalidField(`The ${label} must be a whole number.`);
  return result.value;
}

function splitPair(text, separator, advice) {
  const parts = text.split(separator).map((part) => part.trim());
  if (parts.length !== 2 || parts.includes("")) throw new InvalidField(advice);
  return parts;
}

/** A comma separates two items only if a symbol follows, so "OAK=1,000, ELM=4" has two. */
function readShares(text) {
  const shares = new Map();
  for (const item of text.replace(/[,;]$/, "").split(/[,;](?=[^,;=]+=)/)) {
    const [symbol, typed] = splitPair(item, "=", "Enter the shares in the form ALDER=100, BIRCH=50.");
    if (shares.has(symbol)) throw new InvalidField(`${symbol} is listed twice.`);
    shares.set(symbol, readIn(quantity({symbol}), typed, `${symbol} quantity`));
  }
  return [Object.fromEntries(shares), [...shares].map(([symbol, qty]) => `${grouped(qty)} ${symbol}`).join(", ")];
}

/** A comma without a space separates two rows only if no number has a comma. */
function readTickRows(text) {
  const items = text.replace(/\s*:\s*/g, ":").split(/[,;]?\s+|;/).filter(Boolean);
  const rows = items.flatMap((item) => (item.split(":").length > 2 ? item.split(",") : item)).map((item) => {
    const [from, tick] = splitPair(item, ":", "Enter the rows in the form 0:0.01, 1:0.05.");
    const unit = price({tick_size: tick});
    return `${readIn(unit, from, "price")}:${readIn(unit, tick, "tick size")}`;
  });
  return [rows, rows.join(", ")];
}

function readRatio(text) {
  const parts = splitPair(text, ":", "Enter a ratio such as 3:1.").map((part) => readIn(COUNT, part, "share count"));
  return [parts.join(":"), parts.map(grouped).join(":")];
}
