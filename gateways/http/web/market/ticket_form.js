// The fields of the order ticket: which of them apply, and what the user has entered.
import {units} from "../numbers.js";
import {price} from "../prices.js";
import {$} from "../rows.js";
import {instrument} from "../state.js";
import {explain, readNumber} from "../typed_numbers.js";
import {instantOf, venueZone} from "../venue_time.js";

export const form = $("ticket");
export const fields = form.elements;
export const sideButtons = [...form.querySelectorAll(".sides button")];

/** The fields that a change can send. All others are locked while an order is being changed. */
export const CHANGEABLE = [
  "order_qty", "price", "stop_price", "trail", "trail_percent", "peg_offset", "display_qty",
  "min_qty", "expire_at",
];
/** A trailing stop has exactly one of these fields. */
export const TRAILS = ["trail", "trail_percent"];
const PERCENT_DECIMALS = 4;
const QUANTITIES = ["order_qty", "display_qty", "min_qty"];
const inputs = [...fields].filter((input) => input.name);

let side = "BUY";

export function setSide(newSide) {
  side = newSide;
  for (const button of sideButtons) button.setAttribute("aria-pressed", button.value === side);
}

export const currentSide = () => (side === "SELL" && fields.is_short.checked ? "SELL_SHORT" : side);

const SHARE_LOT_MIN = 0.01;

export function defaultQuantity() {
  const lot = instrument().lot_size;
  if (+lot < SHARE_LOT_MIN) return lot; // One unit of such an instrument, like a bitcoin, can be expensive.
  const usual = lot.includes(".") ? "1" : "100";
  return units(usual) % units(lot) ? lot : usual;
}

/** The contents of the ticket, in the form that `write` accepts. */
export function contents() {
  const valueOf = (input) => (input.type === "checkbox" ? input.checked : input.value);
  return {...Object.fromEntries(inputs.map((input) => [input.name, valueOf(input)])), side};
}

/** Replace all contents. A field that is not named gets its default. */
export function write(values) {
  const defaults = {ord_type: "LIMIT", time_in_force: "DAY", order_qty: defaultQuantity()};
  for (const input of inputs) {
    const value = values[input.name] ?? defaults[input.name];
    if (input.type === "checkbox") input.checked = Boolean(value);
    else input.value = value ?? "";
    if (input.selectedIndex < 0) input.selectedIndex = 0;
  }
  setSide(values.side ?? side);
}

/** Show the fields that belong to the order type, the time in force and the side. */
export function arrange(isChange, mayTrade) {
  const chosen = [fields.ord_type.value, fields.time_in_force.value, side];
  for (const input of inputs) {
    const label = input.closest("label");
    const appliesTo = label.dataset.for?.split(" ");
    const isLeg = label.closest("#legs") !== null;
    label.hidden = (appliesTo && !appliesTo.some((word) => chosen.includes(word))) || (isChange && isLeg);
    input.disabled = label.hidden || (isChange && !CHANGEABLE.includes(input.name));
  }
  for (const button of sideButtons) button.disabled = isChange || !mayTrade;
  $("near").hidden = fields.price.disabled;
}

function readAmount(input) {
  const isPrice = !QUANTITIES.includes(input.name);
  const {digits, lot_size: lot, last_price: last, reference_price: reference} = instrument();
  const decimals = isPrice ? digits : (lot.split(".")[1] ?? "").length;
  const result = readNumber(input.value, {decimals, isPrice, isSigned: input.name === "peg_offset"});
  if (result.value) return result;
  const isDistance = ["trail", "peg_offset"].includes(input.name);
  const examplePrice = isDistance ? instrument().ticks[0]?.tick : (last ?? reference);
  const example = isPrice ? price(examplePrice ?? "100") : defaultQuantity();
  return {problem: explain(result, input.value, input.dataset.noun, example)};
}

function readPercent(input) {
  const result = readNumber(input.value.replace(/%\s*$/, ""), {decimals: PERCENT_DECIMALS});
  return result.value ? result : {problem: explain(result, input.value, input.dataset.noun, "1.5")};
}

function readField(input) {
  if (input.type === "checkbox") return {value: input.checked || null};
  if (!input.value.trim() && !input.required) return {value: null};
  if (input.type === "datetime-local") {
    if (!Date.parse(`${input.value}Z`)) return {problem: "Enter the date and time at which the order expires."};
    const time = instantOf(input.value);
    if (Number.isNaN(time)) return {problem: `That expiry time does not exist in ${venueZone}, because the clocks change.`};
    return {value: new Date(time).toISOString().replace(/\.\d+/, "")};
  }
  if (input.name === "trail_percent") return readPercent(input);
  return input.dataset.noun ? readAmount(input) : {value: input.value};
}

/**
 * Read the enabled fields. Returns `values`, in which an empty field is null, and the first
 * `problem`. The field with that problem is marked.
 */
export function read() {
  const values = {};
  let problem = null;
  for (const input of inputs) {
    const result = input.disabled || input.name === "is_short" ? {} : readField(input);
    const isInvalid = Boolean(result.problem && input.value.trim());
    if (isInvalid !== (input.ariaInvalid === "true")) input.ariaInvalid = isInvalid || null;
    problem ??= result.problem ?? null;
    if (result.value !== undefined) values[input.name] = result.value;
  }
  if (!fields.trail.disabled && TRAILS.filter((name) => values[name]).length !== 1) {
    problem ??= "Enter either a trail amount or a trail percent.";
  }
  return {values, problem};
}
