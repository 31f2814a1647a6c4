// Computes the profit chart of the Account page. The numbers are only drawn, so they can be floats.

/**
 * The profit in one instrument at the end of each of today's candles, before fees.
 * The candles are adjusted for splits, so earlier fills and dividends are converted likewise.
 */
export function profitByMinute({bars, actions = []}, fills, heldNow) {
  const ratioSince = (time) => actions
    .filter((action) => action.time >= time)
    .reduce((ratio, action) => (ratio * action.new_shares) / action.old_shares, 1);
  const trades = fills.map(({time, side, last_qty: size, last_price: price}) => {
    const qty = side === "BUY" ? Number(size) : -size;
    return {time, qty: qty * ratioSince(time), value: qty * price, dividend: 0};
  });
  const payments = actions.map(({time, dividend}) => ({time, qty: 0, value: 0, dividend: dividend / ratioSince(time)}));
  const pending = [...trades, ...payments].sort((one, other) => (one.time < other.time ? 1 : -1));
  let held = trades.reduce((rest, {qty}) => rest - qty, Number(heldNow));
  let cost = held * bars[0]?.open;
  return bars.map(({time, close}) => {
    const end = Date.parse(time) + 60000;
    while (pending.length && Date.parse(pending.at(-1).time) < end) {
      const {qty, value, dividend} = pending.pop();
      cost += value - held * dividend;
      held += qty;
    }
    return [end, Number((held * close - cost).toFixed(4))];
  });
}
