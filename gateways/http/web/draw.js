// What is drawn: candles, the minute of answer times, and the sail that a killed leader leaves.
import {barStart, barTime} from "./bar_times.js";
import {grouped} from "./numbers.js";
import {clock, localTime} from "./venue_time.js";

let inks = {}; // colors of the theme, as a canvas wants them
export const forgetInks = () => (inks = {});
function ink(name) {
  if (inks[name]) return inks[name];
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(--${name})`;
  inks[name] = getComputedStyle(probe).color;
  probe.remove();
  return inks[name];
}
/** A clean canvas in CSS pixels; nothing if it is not seen. */
function sheet(canvas) {
  const width = canvas.clientWidth, height = canvas.clientHeight, sharp = devicePixelRatio;
  if (!width || !height) return null;
  const size = {width: Math.round(width * sharp), height: Math.round(height * sharp)};
  if (canvas.width !== size.width || canvas.height !== size.height) Object.assign(canvas, size);
  const pen = canvas.getContext("2d");
  pen.setTransform(sharp, 0, 0, sharp, 0, 0);
  pen.clearRect(0, 0, width, height);
  pen.font = `11px ${getComputedStyle(document.body).fontFamily}`;
  pen.textBaseline = "middle";
  const path = (points, color, alpha = 1, wide = 1) => {
    Object.assign(pen, {globalAlpha: alpha, strokeStyle: color, lineWidth: wide, lineJoin: "round"});
    pen.beginPath();
    for (const [x, y] of points) pen.lineTo(x, y);
    pen.stroke();
    pen.globalAlpha = 1;
  };
  const line = (x1, y1, x2, y2, color, alpha, wide) => path([[x1, y1], [x2, y2]], color, alpha, wide);
  const fill = (points, color, alpha = 1) => {
    Object.assign(pen, {globalAlpha: alpha, fillStyle: color});
    pen.beginPath();
    for (const [x, y] of points) pen.lineTo(x, y);
    pen.fill();
    pen.globalAlpha = 1;
  };
  const box = (x, y, w, h, color, alpha) => fill([[x, y], [x + w, y], [x + w, y + h], [x, y + h]], color, alpha);
  const write = (text, x, y, color, align = "left") => {
    Object.assign(pen, {fillStyle: color, textAlign: align});
    pen.fillText(text, x, y);
  };
  return {pen, width, height, path, line, fill, box, write};
}
/** Round steps, so many at most. */
function steps(low, high, most) {
  const rough = Math.max((high - low) / most, 1e-9), ten = 10 ** Math.floor(Math.log10(rough));
  const step = ten * [1, 2, 5, 10].find((some) => some * ten >= rough * 0.999), found = [];
  for (let i = Math.ceil(low / step); i * step <= high; i++) found.push(i * step);
  return found;
}
const hourAndMinute = (ms) => clock(ms).slice(0, 5);
/** Minutes from one time on the axis to the next. */
const apart = (pixels) => [1, 2, 5, 10, 15, 30, 60, 120, 240, 480].find((some) => some * pixels > 80) ?? 1440;

const AXIS_PIXELS = 62; // The width of the price axis.
const MARGIN_SHARE_MAX = 0.2; // The labels of orders take at most this part of the chart's width.
const MONTHS = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(" ");
const crisp = (value) => Math.round(value) + 0.5;

/**
 * Draw the candles, and return the one under the pointer or else the last visible one.
 * `view.wide` is a candle's width in pixels, or 0 for the default, and `view.back` is the number of
 * candles after the last visible one. The function sets `drawn` to the actual width, `count` to the
 * number of candles that fit, and `edge` to the position at which they end.
 */
export function drawCandles(canvas, bars, {minutes, zone = "UTC", digits, fills, orders, pointer, view}) {
  const to = sheet(canvas);
  if (!to || !bars.length) return null;
  const {width, height, line, fill, box, write} = to, right = width - AXIS_PIXELS, floor = height - 22;
  const margin = labelMargin(to.pen, orders, right), space = right - margin;
  const wide = (view.drawn = view.wide || Math.max(6, width / 100, Math.min(24, (space - 24) / bars.length)));
  const count = (view.count = Math.max(1, Math.floor((space - 24) / wide)));
  view.back = Math.max(0, Math.min(view.back, bars.length - count));
  const end = bars.length - Math.round(view.back), shown = bars.slice(Math.max(0, end - count), end);
  const candles = shown.map(({time, ...figures}) => {
    const numbers = Object.entries(figures).map(([name, text]) => [name, Number(text)]);
    return {at: Date.parse(time), ...Object.fromEntries(numbers)};
  });
  const top = Math.max(...candles.map((one) => one.high)), low = Math.min(...candles.map((one) => one.low));
  const most = Math.max(...candles.map((one) => one.qty)), room = (top - low) * 0.06 || 2 * 10 ** -digits;
  const pixelsPerUnit = (floor - 14 - floor * 0.14) / (top - low + 2 * room);
  const y = (price) => 10 + (top + room - price) * pixelsPerUnit;
  const edge = (view.edge = Math.min(space - 20, 12 + candles.length * wide)); // a young day grows from the left
  const x = (i) => edge - (candles.length - i - 0.5) * wide;
  const last = +bars.at(-1).close, lastY = crisp(y(last)), tags = placeOrders(orders, y, floor);
  const simulatedEnd = x(candles.findLastIndex((one) => one.is_simulated) + 0.5);
  if (candles[0].is_simulated) box(0, 0, simulatedEnd, floor, ink("warn"), 0.08);
  for (const price of steps(low - room, top + room, Math.min(height / 40, (top - low + 2 * room) * 10 ** digits))) {
    line(0, crisp(y(price)), right, crisp(y(price)), ink("line"), 0.8);
    const isFree = [lastY, ...tags.map((tag) => tag.y)].every((taken) => Math.abs(y(price) - taken) > 14);
    if (isFree) write(price.toFixed(digits), right + 8, y(price), ink("soft"));
  }
  const times = candles.map((one) => barTime(one.at, minutes, zone));
  for (const {i, text} of timeMarks(times, wide)) {
    line(crisp(x(i)), 0, crisp(x(i)), floor, ink("line"), 0.8);
    write(text, Math.max(x(i), to.pen.measureText(text).width / 2 + 2), floor + 12, ink("soft"), "center");
  }
  candles.forEach((one, i) => {
    const color = ink(one.close >= one.open ? "buy" : "sell"), middle = crisp(x(i)), left = middle - wide / 2 + 1;
    const volume = (one.qty / most) * floor * 0.13, body = Math.abs(y(one.open) - y(one.close));
    const alpha = one.is_simulated ? 0.5 : 1;
    box(left, floor - volume, wide - 2, volume, color, 0.28 * alpha);
    line(middle, y(one.high), middle, y(one.low), color, alpha);
    box(left, y(Math.max(one.open, one.close)), wide - 2, Math.max(1, body), color, alpha);
  });
  const lastStart = candles.at(-1).at;
  for (const {side, time} of fills) {
    const at = Date.parse(time), i = candles.findLastIndex((one) => one.at <= at), sign = side === "BUY" ? 1 : -1;
    if (i < 0 || (at > lastStart && end < bars.length && barStart(at, minutes, zone) > lastStart)) continue;
    const tip = y(sign > 0 ? candles[i].low : candles[i].high) + sign * 6;
    fill([[x(i), tip], [x(i) - 5, tip + sign * 8], [x(i) + 5, tip + sign * 8]], ink("mark"));
  }
  if (candles[0].is_simulated) write("Simulated", 8, 10, ink("warn"));
  if (lastY > 0 && lastY < floor) {
    line(0, lastY, right, lastY, ink("soft"), 0.6);
    drawAxisTag(to, last.toFixed(digits), lastY, "ink", "card");
  }
  drawOrders(to, {orders, tags, y, floor, digits, hasMargin: margin > 0});
  if (!pointer || pointer.x > right || pointer.y > floor) return shown.at(-1);
  const i = Math.max(0, Math.min(shown.length - 1, Math.floor(shown.length - (edge - pointer.x) / wide)));
  const pointedPrice = (top + room - (pointer.y - 10) / pixelsPerUnit).toFixed(digits);
  drawCrosshair(to, {x: crisp(x(i)), y: crisp(pointer.y), floor, price: pointedPrice, time: times[i]});
  return shown[i];
}

/**
 * Choose the labels of the time axis from the candles' times. A new year comes first, followed by a
 * new month, a new day and ever smaller parts of a day, as long as the labels stay apart.
 */
function timeMarks(times, wide) {
  const month = (time) => MONTHS[time.slice(5, 7) - 1], day = (time) => `${+time.slice(8, 10)} ${month(time)}`;
  const minute = (time) => time.slice(11, 13) * 60 + +time.slice(14);
  const levels = [
    [(time) => time.slice(0, 4), (time) => time.slice(0, 4)],
    [(time) => time.slice(0, 7), day],
    [(time) => time.slice(0, 10), day],
    ...[720, 360, 180, 60, 30, 15, 5, 1].map((step) => [(time) => Math.floor(minute(time) / step), (time) => time.slice(11)]),
  ];
  const marks = [];
  for (const [periodOf, textOf] of levels)
    times.forEach((time, i) => {
      const isNew = i > 0 && periodOf(time) !== periodOf(times[i - 1]);
      if (isNew && marks.every((mark) => Math.abs(mark.i - i) * wide > 70)) marks.push({i, text: textOf(time)});
    });
  return marks.length ? marks : [{i: 0, text: times[0].slice(11) || day(times[0])}];
}

function drawAxisTag({width, box, write}, text, y, color, textColor) {
  box(width - AXIS_PIXELS + 1, y - 8, AXIS_PIXELS - 1, 16, ink(color));
  write(text, width - AXIS_PIXELS / 2, y, ink(textColor), "center");
}

function drawCrosshair(to, {x, y, floor, price, time}) {
  const {pen, width, line, box, write} = to, half = pen.measureText(time).width / 2 + 6;
  line(0, y, width - AXIS_PIXELS, y, ink("edge"));
  line(x, 0, x, floor, ink("edge"));
  drawAxisTag(to, price, Math.max(8, y), "soft", "card");
  const middle = Math.max(half, Math.min(x, width - half));
  box(middle - half, floor + 3, 2 * half, 18, ink("soft"));
  write(time, middle, floor + 12, ink("card"), "center");
}

/** The width for the labels of orders to the right of the candles, or 0 if they would take too much. */
function labelMargin(pen, orders, right) {
  const more = orders.length > 1 ? ` (+${orders.length - 1})` : "";
  const width = orders.reduce((most, {shortLabel}) => Math.max(most, pen.measureText(shortLabel + more).width), 0);
  return width > right * MARGIN_SHARE_MAX ? 0 : width;
}

/** The orders that get a label, with its height. Of those outside the chart, the nearest is named at the edge. */
function placeOrders(orders, y, floor) {
  const [top, bottom] = [9, floor - 9];
  const above = orders.filter(({price}) => y(price) < top).sort((one, other) => one.price - other.price);
  const below = orders.filter(({price}) => y(price) > bottom).sort((one, other) => other.price - one.price);
  const outside = [[above, "↑", top], [below, "↓", bottom]].flatMap(([[nearest, ...others], arrow, height]) =>
    nearest ? [{...nearest, arrow, y: height, more: others.length ? ` (+${others.length})` : ""}] : []);
  const inside = orders.map((order) => ({...order, arrow: "", y: y(order.price), more: ""}));
  const tags = [];
  for (const tag of [...inside.filter((one) => one.y >= top && one.y <= bottom), ...outside])
    if (tags.every((other) => Math.abs(other.y - tag.y) >= 15)) tags.push(tag);
  return tags;
}

/** Draw a dashed line for each order, and its price on the axis. The label of a dormant order is gray. */
function drawOrders(to, {orders, tags, y, floor, digits, hasMargin}) {
  const {pen, width, line, box, write} = to, right = width - AXIS_PIXELS;
  pen.setLineDash([4, 3]);
  for (const {price, color} of orders)
    if (y(price) >= 9 && y(price) <= floor - 9) line(0, crisp(y(price)), right, crisp(y(price)), ink(color));
  pen.setLineDash([]);
  for (const {price, shortLabel, color, isDormant, arrow, more, y: height} of tags) {
    drawAxisTag(to, arrow + price.toFixed(digits), height, color, "on");
    if (!hasMargin) continue;
    const long = pen.measureText(shortLabel + more).width + 10;
    box(right - long, height - 8, long, 16, ink(isDormant ? "soft" : color));
    write(shortLabel + more, right - 5, height, ink("on"), "right");
  }
}

/** Points are a time and an amount. */
export function drawCurve(canvas, points) {
  const to = sheet(canvas);
  if (!to || points.length < 2) return;
  const {width, height, path, line, fill, write} = to, right = width - 90, floor = height - 24;
  const values = points.map((one) => one[1]), top = Math.max(...values, 1), low = Math.min(...values, 0);
  const first = points[0][0] / 60000, last = points.at(-1)[0] / 60000; // minutes
  const x = (minute) => ((minute - first) / (last - first)) * right;
  const y = (value) => 12 + ((top - value) / (top - low)) * (floor - 20);
  for (const value of steps(low, top, 6)) {
    line(0, Math.round(y(value)) + 0.5, right, Math.round(y(value)) + 0.5, ink(value ? "line" : "edge"));
    write(grouped(String(Math.round(value * 100) / 100)), width - 12, y(value), ink("soft"), "right");
  }
  const every = apart(right / (last - first));
  const offset = (localTime(points[0][0]) - points[0][0]) / 60000; // The labels are round times at the venue.
  for (let minute = Math.ceil((first + offset) / every) * every - offset; minute <= last; minute += every)
    if (x(minute) > 20) write(hourAndMinute(minute * 60000), x(minute), floor + 12, ink("soft"), "center");
  const curve = points.map(([time, value]) => [x(time / 60000), y(value)]);
  path(curve, ink("mark"), 1, 2);
  fill([...curve, [right, y(0)], [0, y(0)]], ink("mark"), 0.12);
}

/** The last minute: each beat has a column from the usual to the longest answer; a kill leaves its mark. */
export function drawPulse(canvas, beats, kill) {
  const to = sheet(canvas);
  if (!to || !beats.length) return;
  const {width, height, line, box, write} = to, newest = beats.at(-1).at, wide = width / 240;
  const x = (at) => width - ((newest - at) / 60000) * width;
  const y = (ms) => height - 5 - (Math.log10(Math.max(1, ms)) / 3) * (height - 12);
  for (const [ms, word] of [[1, "1 ms"], [100, "100 ms"]]) {
    line(52, Math.round(y(ms)) + 0.5, width, Math.round(y(ms)) + 0.5, ink("line"));
    write(word, 46, y(ms) + (ms === 1 ? -3 : 2), ink("soft"), "right");
  }
  for (const {at, usual, longest} of beats) {
    if (!longest || x(at) < 56) continue; // nobody was answered: nothing is drawn
    const isLong = kill && at > kill.at && at < kill.at + kill.gap + 400, color = ink(isLong ? "warn" : "mark");
    box(x(at) - wide, y(longest), Math.max(1, wide - 0.6), y(1) - y(longest), color, isLong ? 1 : 0.3);
    box(x(at) - wide, y(usual) - 1, wide, 2, ink("mark"));
  }
  if (kill && x(kill.at) > 200) write(`${kill.killed} killed`, x(kill.at) - 8, 10, ink("warn"), "right");
}

/** Each line is an order, from sent to answered, in ms since the kill; while nobody leads none ends. */
export function drawSail(canvas, kill) {
  const to = sheet(canvas);
  if (!to || !kill) return;
  const {pen, width, height, line, box, write} = to, floor = height - 24, {gap, answers, own} = kill;
  const from = -gap * 0.6, until = gap * 2; // ms
  const longest = Math.max(gap, ...answers.map(([sent, took]) => (sent + took < until && sent > from ? took : 0)));
  const x = (ms) => ((ms - from) / (until - from)) * width, y = (ms) => floor - 4 - (ms / longest) * (floor - 64);
  const order = ([sent, took], color, wide, size) => {
    line(x(sent), y(took), x(sent + took), y(took), color, 0.75, wide);
    pen.fillStyle = color;
    pen.beginPath();
    pen.arc(x(sent + took), y(took), size, 0, 7);
    pen.fill();
  };
  const waits = ([sent, took]) => sent < gap && sent + took >= gap * 0.9 && took > gap * 0.1 && sent + took > 0;
  box(x(0), 0, x(gap) - x(0), floor, ink("warn"), 0.12);
  line(0, floor + 0.5, width, floor + 0.5, ink("line"));
  for (const one of answers) order(one, ink(waits(one) ? "warn" : "mark"), 1.25, waits(one) ? 2.4 : 1.8);
  for (const at of [0, gap]) line(Math.round(x(at)) + 0.5, 0, Math.round(x(at)) + 0.5, floor + 5, ink("ink"));
  pen.font = pen.font.replace("11px", "600 12px");
  write(`${kill.killed} killed`, x(0) - 8, 12, ink("ink"), "right");
  write("new orders", x(gap) + 8, 12, ink("ink"));
  write(`${Math.round(gap)} ms`, x(gap / 2), 12, ink("warn"), "center");
  const waited = answers.filter(waits).length;
  ["delayed,", "acknowledged"].forEach((word, i) => write(`${waited} ${word}`, x(gap) + 8, 30 + 16 * i, ink("warn")));
  if (own) {
    order(own, ink("mark"), 3, 5);
    const label = `yours: ${Math.round(own[1])} ms`, long = pen.measureText(label).width;
    box(x(own[0]) - long - 14, y(own[1]) - 9, long + 12, 18, ink("card"));
    write(label, x(own[0]) - 8, y(own[1]), ink("mark"), "right");
  }
  pen.font = pen.font.replace("600 12px", "11px");
  for (const ms of steps(from, until, 6).filter((one) => x(one) > 24 && x(one) < width - 24))
    write(`${Math.round(ms)} ms`, x(ms), floor + 14, ink("soft"), "center");
}
