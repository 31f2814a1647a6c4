// A table with a search field, sortable columns and pages. The search and the order cover all rows,
// and are computed only when the rows or the user's choices change.
import {decimalsOf, grouped, padded, units} from "../numbers.js";
import {fillTable, make, Pager} from "../rows.js";

const collator = new Intl.Collator("en", {numeric: true}); // T2 comes before T10.

/** A column of decimal strings, which all get the same number of decimal places. Null is "none". `format` replaces a number's text. */
export const numbers = (read, decimalsMin = 0, format = grouped) => ({read, decimalsMin, format});

/** "none" is the absence of a limit, so it follows every number. */
const magnitude = (value) => (value === null ? Infinity : units(value));
const compareNumbers = (one, other) => (one > other) - (one < other);

export class SortedTable {
  #content = {name: "", columns: {}, rows: []};
  #cells = {}; // The columns as `fillTable` takes them.
  #matches = [];
  #sortedBy = -1;
  #isDescending = false;

  constructor(table, search, pages) {
    Object.assign(this, {table, search, pager: new Pager(pages)});
    search.oninput = () => this.#arrange();
    pages.onclick = () => this.paint();
  }

  /**
   * Show the `rows` of `content`, each with its `key`, and a `note` below them. Its `columns` are as in
   * `fillTable`, or come from `numbers`. Another `name` clears the search and the order.
   */
  show(content) {
    if (content.name !== this.#content.name) [this.search.value, this.#sortedBy] = ["", -1];
    this.#content = content;
    this.#cells = Object.fromEntries(Object.entries(content.columns).map(([title, column]) => {
      if (!title.trim()) return [title, column];
      return [title, column.read ? numberCell(column, content.rows) : textCell(column)];
    }));
    this.#arrange();
  }

  paint() {
    const {name, rows, key, note} = this.#content;
    const isFiltered = this.#matches.length < rows.length;
    const notes = [isFiltered && `The search matches ${grouped(this.#matches.length)} of ${grouped(rows.length)}.`, note];
    const subject = JSON.stringify([name, this.search.value, this.#sortedBy, this.#isDescending]);
    const shown = this.pager.page(this.#matches, subject, notes.filter(Boolean).join(" "));
    const heading = this.table.tHead.rows[0];
    fillTable(this.table, this.#cells, shown, key, {subject: this.pager.subject});
    if (this.table.tHead.rows[0] === heading) return;
    this.#addSortButtons();
    this.table.parentNode.scrollTop = 0;
  }

  #arrange() {
    const {rows, columns} = this.#content;
    const cells = Object.entries(this.#cells).filter(([title]) => title.trim()).map(([, cell]) => cell);
    const words = this.search.value.toLowerCase().split(/\s+/).filter(Boolean);
    const isMatch = (row) => {
      const text = cells.map((cell) => cell(row)[0]).join(" ").toLowerCase();
      return words.every((word) => text.includes(word) || text.replaceAll(",", "").includes(word));
    };
    this.#matches = words.length ? rows.filter(isMatch) : rows;
    const column = Object.values(columns)[this.#sortedBy];
    if (column) {
      const valueOf = (row) => (column.read ? magnitude(column.read(row)) : cells[this.#sortedBy](row)[0]);
      const compare = column.read ? compareNumbers : collator.compare;
      const pairs = this.#matches.map((row) => [valueOf(row), row]);
      pairs.sort(([one], [other]) => (this.#isDescending ? compare(other, one) : compare(one, other)));
      this.#matches = pairs.map(([, row]) => row);
    }
    this.paint();
  }

  #addSortButtons() {
    const columns = Object.values(this.#content.columns);
    this.table.tHead.querySelectorAll("th").forEach((heading, index) => {
      const button = make("button", heading.textContent, {onclick: () => this.#sortBy(index)});
      button.dataset.repeats = "";
      heading.replaceChildren(button);
      heading.classList.toggle("text", !columns[index].read);
      if (index === this.#sortedBy) heading.ariaSort = this.#isDescending ? "descending" : "ascending";
    });
  }

  #sortBy(index) {
    this.#isDescending = index === this.#sortedBy && !this.#isDescending;
    this.#sortedBy = index;
    this.#arrange();
    this.table.tHead.querySelectorAll("button")[index].focus(); // The headings have been replaced.
  }
}

function numberCell({read, decimalsMin, format}, rows) {
  const decimals = rows.reduce((most, row) => Math.max(most, decimalsOf(padded(read(row) ?? "0", 0))), decimalsMin);
  return (row) => (read(row) === null ? ["none", "soft"] : [format(padded(read(row), decimals)), format === grouped ? "" : "wrapped"]);
}

function textCell(column) {
  return (row) => {
    const [text, kind = ""] = [column(row)].flat();
    const hasLongName = /[^\s,:]{13}/.test(text); // A name can be broken across lines, but a number must not.
    return [text, `text ${kind}${hasLongName ? " long" : ""}`];
  };
}
