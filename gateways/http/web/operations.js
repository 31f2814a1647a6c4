// The forms of the administration page, generated from the gateway's OpenAPI document. Each submission has
// one idempotency key, which is kept until its outcome is known, so a retry cannot apply it twice.
import {call, isUnknown} from "./api.js";
import {$, make, put} from "./rows.js";
import {state} from "./state.js";

const PREFIX = "/v1/admin/";
// The engine rejects these fields for the role, so the form does not offer them.
const OWNER_FIELDS = ["role"], LOOSENING_FIELDS = ["user", "everything", "lift", "follow"];
const SCOPE_FIELDS = ["scope", "name", "user", "account", "symbol", "side", "order_id", "match_id", "key_id"];
const COMMON_RESULTS = ["message", "notes", "event_seq", "is_repeat", "idempotency_key", "applied"];

const operations = new Map(); // by name: those that the user's role allows
const unsettled = new Map(); // by request: the key of a submission whose outcome is unknown
let description = null, isSending = false, onApplied = () => {};

export const mayPerform = (name) => operations.has(name);
export const inWords = (name) => name.replaceAll(/[_-]/g, " ").replace(/^./, (first) => first.toUpperCase());

export async function loadOperations(applied) {
  onApplied = applied;
  description ??= await call("GET", "/openapi.json");
  const {roles} = state.me, isAdministrator = roles.includes("ADMINISTRATOR");
  const hidden = [...OWNER_FIELDS, ...(isAdministrator ? [] : LOOSENING_FIELDS)];
  operations.clear();
  for (const [path, {post}] of Object.entries(description.paths)) {
    const about = post?.["x-operation"];
    if (!about?.roles.some((role) => roles.includes(role))) continue;
    const schema = description.components.schemas[post.requestBody.content["application/json"].schema.$ref.split("/").pop()];
    const fields = Object.entries(schema.properties).filter(([name]) => !hidden.includes(name)).map(([name, of]) => {
      const kinds = of.anyOf ?? [of]; // A number is sent as a string where that is allowed.
      const kind = kinds.find(({type}) => type === "string") ?? kinds.find(({type}) => type !== "null");
      const field = {...kind, name, description: of.description};
      if (name === "scope" && !isAdministrator) field.enum = ["account"];
      const isRequired = schema.required.includes(name) || (name === "account" && !isAdministrator);
      return {...field, isNullable: kinds.some(({type}) => type === "null"), isRequired};
    });
    const text = post.description.replace(/Requires the role .*/, "").replaceAll("`", "");
    operations.set(path.slice(PREFIX.length), {...about, summary: post.summary, text, fields});
  }
  const groups = Map.groupBy(operations.keys(), (name) => operations.get(name).group);
  $("operation").replaceChildren(...[...groups].map(([label, names]) => {
    const group = make("optgroup", "", {label});
    group.append(...names.map((name) => new Option(inWords(name), name)));
    return group;
  }));
  $("perform").hidden = !operations.size;
  if (operations.size) showForm($("operation").value);
}

/** Show an operation's form, with some of its fields filled in. Nothing is sent. */
export function showForm(name, values = {}) {
  const {summary, text, fields, is_destructive: isDestructive} = operations.get(name);
  $("operation").value = name;
  put($("purpose"), `${summary} ${text}`);
  put($("apply"), inWords(name), isDestructive ? "danger" : "");
  $("fields").replaceChildren(...fields.map((field) => labelFor(field, values[field.name])));
  if (Object.keys(values).length) ([...$("fields").querySelectorAll("input")].find((one) => !one.value) ?? $("apply")).focus();
  if (name === "revoke-credential" && values.user) listCredentials(values.user);
}
async function listCredentials(user) {
  try {
    const {credentials} = await call("GET", `${PREFIX}credentials?user=${encodeURIComponent(user)}`);
    const lines = credentials.map(({number, kind, key_id: keyId}) => `${number}: ${kind} ${keyId ?? ""}`);
    report("soft", `The credentials of ${user}`, ...lines);
  } catch (error) {
    report("sell", error.message);
  }
}
function labelFor(field, value) {
  const label = make("label"), input = inputFor(field);
  Object.assign(input, {name: field.name, required: field.isRequired});
  input.autocomplete ||= "off";
  if (value !== undefined) input.value = value;
  const form = {array: " Separate the items with commas.", object: " Write NAME=VALUE, NAME=VALUE."}[field.type] ?? "";
  label.append(make("span", inWords(field.name)), input, make("small", field.description.replaceAll("`", "") + form));
  return label;
}
function inputFor({type, format, enum: allowed, pattern: digits, isNullable, isRequired}) {
  if (type === "boolean" && !isNullable) return make("input", "", {type: "checkbox"});
  const choices = type === "boolean" ? [["Yes", "true"], ["No", "false"]] : allowed?.map((one) => [one, one]);
  if (choices) {
    const select = make("select");
    select.append(new Option(isRequired ? "" : "Not set", ""), ...choices.map((choice) => new Option(...choice)));
    return select;
  }
  if (format === "password") return make("input", "", {type: "password", autocomplete: "new-password"});
  if (type === "object") {
    const title = "Write NAME=VALUE, NAME=VALUE, without thousands separators.";
    return make("input", "", {pattern: "[^=,]+=[^=,]+(,[^=,]+=[^=,]+)*", title});
  }
  const pattern = type === "number" ? "-?(0|[1-9][0-9]*)(\\.[0-9]+)?" : digits;
  return make("input", "", pattern ? {pattern, inputMode: "decimal", title: "Enter a number."} : {});
}

// ---- sending
const inputOf = (name) => [...$("fields").querySelectorAll("input, select")].find((one) => one.name === name);
/** The fields that are filled in, each with its text. */
function entered(fields) {
  const textOf = (input) => (input.type === "checkbox" ? (input.checked ? "true" : "") : input.value);
  return fields.map((field) => [field, textOf(inputOf(field.name))]).filter(([, text]) => text !== "");
}
/** A number is sent as it was typed, because JavaScript would round a large one. */
function asJson({type}, text) {
  const items = text.split(",").map((one) => one.trim()).filter(Boolean);
  if (type === "array") return JSON.stringify(items);
  if (type === "object") {
    const pairs = items.map((one) => one.match(/([^=]*)=?(.*)/).slice(1).map((part) => JSON.stringify(part.trim())));
    return `{${pairs.map((pair) => pair.join(":")).join()}}`;
  }
  return type === "string" ? JSON.stringify(text) : text;
}
function scopeOf(fields, given) {
  const values = Object.fromEntries(given.map(([{name}, text]) => [name, text]));
  if (values.scope) return values.scope === "venue" ? "the whole venue" : `${values.scope} ${values.name ?? ""}`;
  const named = SCOPE_FIELDS.filter((name) => values[name] && !(name === "symbol" && values[name] === "all"));
  if (!named.length) return "the whole venue";
  const open = ["account", "symbol"].filter((name) => !values[name] && fields.some((field) => field.name === name));
  return [...named.map((name) => `${name.replace("_id", "")} ${values[name]}`), ...open.map((name) => `every ${name}`)].join(", ");
}
function isConfirmed({summary, fields}, given) {
  put($("confirmWhat"), summary);
  put($("confirmScope"), `This affects ${scopeOf(fields, given)}.`);
  const others = given.filter(([{name, format}]) => !SCOPE_FIELDS.includes(name) && format !== "password");
  put($("confirmMore"), others.map(([{name}, text]) => `${inWords(name)}: ${text}`).join(", "));
  $("confirm").returnValue = "";
  $("confirm").showModal();
  return new Promise((done) => ($("confirm").onclose = () => done($("confirm").returnValue === "yes")));
}
const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
function report(kind, headline, ...details) {
  $("outcome").className = kind;
  $("outcome").replaceChildren(make("b", headline), ...details.map((text) => make("span", text)));
}

async function submit(name) {
  const operation = operations.get(name), given = entered(operation.fields);
  const isWithdrawal = given.some(([field, text]) => field.name === operation.withdraws_by && text.trim().startsWith("-"));
  const asked = isWithdrawal ? {...operation, summary: "Withdraw from an account."} : operation;
  if ((operation.is_destructive || isWithdrawal) && !(await isConfirmed(asked, given))) return;
  const body = `{${given.map(([field, text]) => `"${field.name}":${asJson(field, text)}`).join()}}`;
  const request = `${name} ${body}`, key = unsettled.get(request) ?? newKey();
  for (const input of $("fields").querySelectorAll("[aria-invalid]")) input.ariaInvalid = null;
  report("soft", "Sending…");
  try {
    const result = await call("POST", PREFIX + name, body, {"Idempotency-Key": key});
    unsettled.delete(request);
    const own = Object.entries(result).filter(([field, value]) => !COMMON_RESULTS.includes(field) && value !== null);
    report("buy", result.message, ...result.notes, ...own.map(([field, value]) => `${inWords(field)}: ${value}`));
    if ($("operation").value === name) showForm(name);
  } catch (error) {
    if (isUnknown(error)) unsettled.set(request, key);
    else if (error.applied !== undefined || error.status === 400) unsettled.delete(request);
    if (unsettled.has(request)) report("warn", "The outcome is not known.", "Send the same values again. They take effect only once.");
    else report("sell", error.message);
    const wrong = $("operation").value === name && inputOf(error.errors?.[0]?.pointer.split("/")[1]);
    if (wrong) Object.assign(wrong, {ariaInvalid: "true"}).focus();
  }
  onApplied();
}

$("operation").onchange = () => showForm($("operation").value);
$("perform").onsubmit = async (event) => {
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  $("apply").ariaDisabled = "true";
  try {
    await submit($("operation").value);
  } finally {
    isSending = false;
    $("apply").ariaDisabled = null;
  }
};
