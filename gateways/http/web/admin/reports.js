// Downloads a report as one CSV file. The gateway lists the reports and their parameters.
import {call, isTemporary, send} from "../api.js";
import {withKnownNames} from "./form_names.js";
import {withdrawAfterOutage} from "../outages.js";
import {$, make, put} from "../rows.js";
import {labelOf} from "../words.js";

const PAGE_ROWS = 10000, DATES = ["date", "from", "to"];
let reports = [];

export async function loadReports() {
  const listed = await call("GET", "/v1/reports").catch((error) => {
    if (isTemporary(error)) throw error; // The Admin page tries again.
    return {reports: [], problem: error.message};
  });
  ({reports} = listed);
  $("report").replaceChildren(...reports.map(({name}) => new Option(labelOf(name), name)));
  $("download").disabled = !reports.length;
  put($("downloaded"), listed.problem ?? "", "warn");
  showParameters();
}
function showParameters() {
  const {summary = "", parameters = []} = reports.find(({name}) => name === $("report").value) ?? {};
  put($("reportPurpose"), summary.replaceAll("`", ""));
  $("reportFields").replaceChildren(...parameters.map((name) => {
    const label = make("label"), input = make("input", "", {name, type: DATES.includes(name) ? "date" : "text", required: name === "order"});
    label.append(make("span", labelOf(name)), input);
    return label;
  }));
}
/** All pages of a report, with one header line, and the days that it lacks. */
async function readAll(name, query) {
  const parts = [], missing = new Set();
  for (;;) {
    const answer = await send("GET", `/v1/reports/${name}?${query}`), text = await answer.text();
    parts.push(parts.length ? text.slice(text.indexOf("\n") + 1) : text);
    for (const days of answer.headers.get("Quorate-Missing-Days")?.split(", ") ?? []) missing.add(days);
    const next = answer.headers.get("Quorate-Next");
    if (!next) return {file: new Blob(parts, {type: "text/csv"}), hasRows: /\n./.test(parts[0]) || parts.length > 1, missing: [...missing].join(", ")};
    query.set("cursor", next);
  }
}
function save(file, name) {
  const link = make("a", "", {href: URL.createObjectURL(file), download: name});
  link.click();
  setTimeout(URL.revokeObjectURL, 60000, link.href);
}
$("report").onchange = showParameters;
$("reports").onsubmit = async (event) => {
  event.preventDefault();
  const name = $("report").value, typed = Object.fromEntries(new FormData($("reports")));
  $("download").disabled = true;
  put($("downloaded"), "Reading the report…", "soft");
  try {
    const names = withKnownNames(name, {account: typed.account, symbol: typed.symbol});
    const given = Object.entries({...typed, ...names}).filter(([, value]) => value);
    const {file, hasRows, missing} = await readAll(name, new URLSearchParams([...given, ["format", "csv"], ["limit", PAGE_ROWS], ["partial", $("partialReport").checked]]));
    const warning = missing ? ` Missing or incomplete days: ${missing.replaceAll("../", "up to ").replaceAll("/", " to ")}.` : "";
    const fileName = `${[name, ...given.map(([, value]) => value)].join("-")}.csv`;
    if (hasRows) save(file, fileName);
    const result = hasRows ? `Downloaded ${fileName}.` : "Nothing was downloaded, because the report has no rows. Check that the dates include a trading day.";
    put($("downloaded"), result + warning, missing || !hasRows ? "warn" : "buy");
  } catch (error) {
    put($("downloaded"), error.message, "sell");
    withdrawAfterOutage($("downloaded"), error);
  }
  $("download").disabled = false;
};
