// The forms of the administration page, generated from the gateway's OpenAPI document. Each submission is
// a new request with its own idempotency key, which submissions.js sends and settles.
import {call} from "../api.js";
import {isConfirmed} from "./confirmation.js";
import {consequenceOf} from "./consequences.js";
import {checkScope, withKnownNames, withUsers} from "./form_names.js";
import {InvalidField, readForm} from "./form_values.js";
import {withdrawAfterOutage} from "../outages.js";
import {$, make, put} from "../rows.js";
import {state} from "../state.js";
import {describeFailure, settle, submit, takeUnsettled} from "../submissions.js";
import {labelOf} from "../words.js";

const PREFIX = "/v1/admin/", PAGE = "admin";
const REPEAT = "This was a repeat. The operation took effect earlier, and was not applied again.";
// The engine rejects these fields for the role, so the form does not offer them.
const OWNER_FIELDS = ["role"], LOOSENING_FIELDS = ["user", "everything", "lift", "follow"];
const COMMON_RESULTS = ["message", "notes", "event_seq", "is_repeat", "idempotency_key", "applied"];

const operations = new Map(); // by name: those that the user's role allows
let description = null, isSending = false, onApplied = () => {};

export const mayPerform = (name) => operations.has(name);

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
      const field = {...kind, name, description: of.description, numeric: numericKind(kinds)};
      if (name === "scope" && !isAdministrator) field.enum = ["account"];
      const isRequired = schema.required.includes(name) || (name === "account" && !isAdministrator);
      return {...field, isNullable: kinds.some(({type}) => type === "null"), isRequired};
    });
    fields.sort((one, other) => isLeading(other) - isLeading(one));
    const text = post.description.replace(/Requires the role .*/, "").replaceAll("`", "");
    operations.set(path.slice(PREFIX.length), {...about, summary: post.summary, text, fields});
  }
  const groups = Map.groupBy(operations.keys(), (name) => operations.get(name).group);
  $("operation").replaceChildren(...[...groups].map(([label, names]) => {
    const group = make("optgroup", "", {label});
    group.append(...names.map((name) => new Option(labelOf(name), name)));
    return group;
  }));
  $("perform").hidden = !operations.size;
  if (operations.size) buildForm($("operation").value);
  resumeOperations();
}

/** A form begins with its required fields and with whom it concerns. */
const isLeading = ({name, isRequired}) => isRequired || name === "account" || name === "user";

/** A decimal field takes any string or an integer, and an integer field takes only a string of digits. */
function numericKind(kinds) {
  if (!kinds.some(({type}) => type === "integer" || type === "number")) return null;
  return kinds.some(({type, pattern}) => type === "number" || (type === "string" && !pattern)) ? "decimal" : "integer";
}

/** Show an operation's form, with some of its fields filled in. Nothing is sent. */
export function showForm(name, values) {
  if (!isSending) $("outcome").replaceChildren();
  buildForm(name, values);
}
function buildForm(name, values = {}) {
  const {summary, text, fields, is_destructive: isDestructive} = operations.get(name);
  $("operation").value = name;
  put($("purpose"), `${summary} ${text}`);
  put($("apply"), labelOf(name), isDestructive ? "danger" : "");
  $("fields").replaceChildren(...fields.map((field) => rowFor(field, values[field.name])));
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
    withdrawAfterOutage($("outcome"), error);
  }
}
function rowFor(field, value) {
  const label = make("label"), input = inputFor(field);
  Object.assign(input, {name: field.name, required: field.isRequired});
  input.autocomplete ||= "off";
  if (value !== undefined) input.value = value;
  const form = {array: " Separate the items with commas.", object: " Write NAME=VALUE, NAME=VALUE."}[field.type] ?? "";
  label.append(make("span", labelOf(field.name)), input, make("small", field.description.replaceAll("`", "") + form));
  return label;
}
function inputFor({type, format, enum: allowed, isNullable, isRequired}) {
  if (type === "boolean" && !isNullable) return make("input", "", {type: "checkbox"});
  const choices = type === "boolean" ? [["Yes", "true"], ["No", "false"]] : allowed?.map((one) => [one, one]);
  if (choices) {
    const select = make("select");
    select.append(new Option(isRequired ? "" : "Not set", ""), ...choices.map((choice) => new Option(...choice)));
    return select;
  }
  if (format === "password") return make("input", "", {type: "password", autocomplete: "new-password"});
  return make("input");
}

// ---- sending
const inputOf = (name) => [...$("fields").querySelectorAll("input, select")].find((one) => one.name === name);
function textOf({type, checked, value}) {
  if (type === "checkbox") return checked ? "true" : "";
  return type === "password" ? value : value.trim();
}
function markInvalid(name) {
  const input = inputOf(name);
  if (input) Object.assign(input, {ariaInvalid: "true"}).focus();
}
const newKey = () => [...crypto.getRandomValues(new Uint8Array(16))].map((byte) => byte.toString(16).padStart(2, "0")).join("");
/** The gateway's hints name REST routes, which this page offers as forms. */
const withFormNames = (text) => text.replace(/`POST \/v1\/admin\/([a-z-]+)`/g, (_, name) => `the form "${labelOf(name)}"`);
function report(kind, headline, ...details) {
  $("outcome").className = kind;
  $("outcome").replaceChildren(make("b", headline), ...details.map((text) => make("span", text)));
}

async function submitForm(name) {
  const {fields, summary} = operations.get(name);
  for (const input of $("fields").querySelectorAll("[aria-invalid]")) input.ariaInvalid = null;
  const texts = Object.fromEntries(fields.map((field) => [field.name, textOf(inputOf(field.name))]));
  const {values, shown} = readForm(name, fields, withKnownNames(name, texts));
  checkScope(name, values);
  const consequence = await consequenceOf(name, summary, shown, state.directory?.currencies[0] ?? "");
  if ($("outcome").className === "sell") $("outcome").replaceChildren();
  if (consequence && !(await isConfirmed(consequence, withUsers(shown)))) return;
  const what = consequence?.action ?? `${labelOf(name)} (${Object.values(shown).join(", ")})`;
  const secrets = fields.filter(({format}) => format === "password").map((field) => field.name);
  report("soft", "Sending…");
  await follow({method: "POST", path: PREFIX + name, body: values, key: newKey(), secrets, what, page: PAGE}, submit);
}

/** Report a request until `decide`, which is `submit` or `settle`, has its outcome. */
async function follow(request, decide) {
  const outcome = await decide(request, (notice) => report("warn", ...notice));
  const {response, rejection, wasUnknown} = outcome;
  const name = request.path.slice(PREFIX.length), isShown = decide === submit && $("operation").value === name;
  const origin = wasUnknown ? [`This is the result of the request whose response was missing: ${request.what}`] : [];
  if (response) {
    const own = Object.entries(response).filter(([field, value]) => !COMMON_RESULTS.includes(field) && value !== null);
    const details = [...response.notes.map(withFormNames), ...own.map(([field, value]) => `${labelOf(field)}: ${value}`)];
    const isRepeat = response.is_repeat && !wasUnknown;
    report(isRepeat ? "warn" : "buy", response.message, ...(isRepeat ? [REPEAT] : origin), ...details);
    if (isShown) buildForm(name);
  } else if (rejection) {
    report("sell", withFormNames(rejection.message), ...origin);
    if (isShown) markInvalid(rejection.errors?.[0]?.pointer.split("/")[1]);
  } else report("warn", ...describeFailure(request, outcome));
  onApplied(name, request.body);
}

/** The form sends nothing else while `work` runs, so no operation is entered again before its outcome is known. */
async function whileSending(work) {
  isSending = true;
  $("apply").ariaDisabled = "true";
  try {
    await work();
  } catch (error) {
    if (!(error instanceof InvalidField)) throw error;
    report("sell", error.message);
    markInvalid(error.field);
  } finally {
    isSending = false;
    $("apply").ariaDisabled = null;
  }
}

/** Ask for the outcome that was unknown when the page was reloaded. */
function resumeOperations() {
  for (const request of takeUnsettled(PAGE)) whileSending(() => follow(request, settle));
}

$("operation").onchange = () => showForm($("operation").value);
$("perform").onsubmit = async (event) => {
  event.preventDefault();
  if (!isSending) await whileSending(() => submitForm($("operation").value));
};
