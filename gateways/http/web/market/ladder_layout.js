// Chooses the prices of the order book's rows. Prices are integers, and the highest comes first.
// A layout is an array of prices, in which null stands for a fold of several prices.

const LEVELS_WANTED = 3; // A layout without folds must show this many levels of each side.
const descending = (one, other) => (one < other ? 1 : -1);

/**
 * `book` has the prices of the `bids` and `asks` with the best first, and optionally the `last` and
 * the `indicative` price. `step(price, isUp)` returns the neighboring tick. The `previous` layout is
 * kept while it has no folds and the market is near its middle.
 */
export function layOut(book, count, step, previous) {
  const {bids, asks, indicative} = book;
  const anchors = [bids[0], asks[0], indicative].filter(Boolean);
  if (!anchors.length && book.last) anchors.push(book.last);
  if (!anchors.length) return [];
  const wanted = [...anchors, ...bids.slice(0, LEVELS_WANTED), ...asks.slice(0, LEVELS_WANTED)];
  const shows = (rows, prices) => prices.every((price) => rows.includes(price));

  const middleHalf = previous.slice(count >> 2, count - (count >> 2));
  const isReusable = previous.length === count && !previous.includes(null);
  if (isReusable && shows(previous, wanted) && shows(middleHalf, anchors)) return previous;
  const centered = consecutive(anchors, count, step);
  return shows(centered, wanted) ? centered : folded(book, anchors, count, step);
}

/** Consecutive ticks, centered on the anchors. */
function consecutive(anchors, count, step) {
  const sorted = anchors.toSorted(descending);
  const rows = [sorted[0]];
  while (rows.at(-1) > sorted.at(-1) && rows.length < count) rows.push(step(rows.at(-1), false));
  for (let isUp = true; rows.length < count; isUp = !isUp) {
    const lower = step(rows.at(-1), false);
    if (isUp || lower <= 0n) rows.unshift(step(rows[0], true));
    else rows.push(lower);
  }
  return rows;
}

/** The best levels of both sides, and then as many empty ticks beside the anchors as fit. */
function folded({bids, asks, last}, anchors, count, step) {
  const candidates = [...anchors];
  for (let depth = 1; depth < count; depth++) candidates.push(bids[depth], asks[depth]);
  candidates.push(last);
  let edges = anchors.flatMap((price) => [[price, true], [price, false]]);
  for (let distance = 0; distance < count; distance++) {
    edges = edges.map(([price, isUp]) => [step(price, isUp), isUp]);
    candidates.push(...edges.map(([price]) => price));
  }
  let chosen = [];
  let rows = [];
  for (const price of candidates) {
    if (!price || price <= 0n || chosen.includes(price)) continue;
    const extended = [...chosen, price].sort(descending);
    const extendedRows = withFolds(extended, step);
    if (extendedRows.length <= count) [chosen, rows] = [extended, extendedRows];
  }
  return rows;
}

/** Put one row into each gap: the missing tick if there is only one, and otherwise a fold. */
function withFolds(prices, step) {
  return prices.flatMap((price, index) => {
    const below = step(price, false);
    const next = prices[index + 1];
    if (next === undefined || next >= below) return [price];
    return [price, next >= step(below, false) ? below : null];
  });
}
