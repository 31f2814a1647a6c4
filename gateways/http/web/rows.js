// Updates text and tables in place. An element that could be under the pointer is never replaced.
import {grouped} from "./numbers.js";

const PAGE_ROWS = 100;
const canHover = matchMedia("(hover: hover)"); // On a touch screen, :hover stays after a tap.

export const $ = (id) => document.getElementById(id);
export const make = (tag, textContent = "", more) =>
  Object.assign(document.createElement(tag), {textContent, ...more});
export const isPointedAt = (node) => node.matches(canHover.matches ? ":hover" : ":active");

export function put(node, text, kind) {
  if (node.textContent !== text) node.textContent = text;
  if (kind !== undefined && node.className !== kind) node.className = kind;
}

const figures = Map.groupBy(document.querySelectorAll("[data-live]"), (node) => node.dataset.live);

/** Show a figure in every element whose attribute `data-live` has its name. */
export function show(name, text, kind) {
  for (const node of figures.get(name) ?? []) put(node, text, kind);
}

/**
 * Show one row for each item. `columns` maps a title to a function of the item, which returns a
 * text, a text with its CSS class, or a function that fills the cell.
 *
 * No row moves under the pointer: new rows are added at the end, and others stay if `recall` finds
 * their present state. The row with the focus stays, too. A new `subject` removes all rows.
 */
export function fillTable(table, columns, items, key, {recall = () => null, subject = ""} = {}) {
  const body = table.tBodies[0];
  const titles = Object.keys(columns);
  const identity = JSON.stringify([subject, titles]);
  if (table.dataset.identity !== identity) {
    table.dataset.identity = identity;
    const heading = make("tr");
    heading.append(...titles.map((title) => make(title.trim() ? "th" : "td", title.trim())));
    table.tHead?.replaceChildren(heading);
    body.replaceChildren();
  }
  const isHeld = isPointedAt(body) && body.querySelector("button") !== null;
  const rows = new Map([...body.rows].map((row) => [row.dataset.key, row]));
  const wanted = new Map(items.map((item) => [String(key(item)), item]));
  for (const [name, row] of rows) {
    if (wanted.has(name)) continue;
    const recalled = recall(name);
    if (!isHeld && !row.contains(document.activeElement)) row.remove();
    else if (recalled) fillRow(row, columns, recalled);
  }
  let next = body.firstElementChild;
  for (const [name, item] of wanted) {
    while (next && !wanted.has(next.dataset.key)) next = next.nextElementSibling;
    const row = rows.get(name) ?? make("tr");
    if (!row.isConnected && isHeld && body.rows.length >= 2 * PAGE_ROWS) continue;
    row.dataset.key = name;
    fillRow(row, columns, item);
    if (row === next) next = next.nextElementSibling;
    else if (!isHeld) body.insertBefore(row, next);
    else if (!row.isConnected) body.append(row);
  }
}

function fillRow(row, columns, item) {
  Object.values(columns).forEach((column, index) => {
    const cell = row.cells[index] ?? row.insertCell();
    const value = column(item);
    if (typeof value === "function") value(cell);
    else put(cell, ...[value].flat());
  });
}

/** Divides a list into pages, and shows in its element which part of the list is on the screen. */
export class Pager {
  #index = 0;
  #subject = "";

  constructor(node) {
    this.node = node;
    this.range = make("span");
    [this.previous, this.next] = [["Previous", -1], ["Next", 1]].map(([label, step]) => {
      const button = make("button", label, {className: "quiet", onclick: () => (this.#index += step)});
      button.dataset.repeats = "";
      return button;
    });
    node.append(this.range, this.previous, this.next);
  }

  /** Return the items of the current page. A new `subject` starts at the first page. */
  page(items, subject, note = "") {
    if (subject !== this.#subject) [this.#subject, this.#index] = [subject, 0];
    const lastIndex = Math.max(0, Math.ceil(items.length / PAGE_ROWS) - 1);
    this.#index = Math.max(0, Math.min(this.#index, lastIndex));
    const first = this.#index * PAGE_ROWS;
    const shown = items.slice(first, first + PAGE_ROWS);
    this.node.hidden = lastIndex === 0 && !note;
    const range = `${grouped(first + 1)}–${grouped(first + shown.length)} of ${grouped(items.length)}`;
    put(this.range, [lastIndex && range, note].filter(Boolean).join(". "));
    this.previous.disabled = this.#index === 0;
    this.next.disabled = this.#index === lastIndex;
    return shown;
  }

  /** A text that changes with the subject and the page, for `fillTable`. */
  get subject() {
    return `${this.#subject} ${this.#index}`;
  }
}

/** Make the buttons of an element into tabs. `onChoice` receives the value or text of a tab. */
export function choose(id, onChoice) {
  $(id).onclick = ({target}) => {
    const chosen = target.closest("button");
    if (!chosen) return;
    for (const tab of $(id).children) tab.setAttribute("aria-pressed", tab === chosen);
    onChoice(chosen.value || chosen.textContent);
  };
}
