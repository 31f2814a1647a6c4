// The times of the chart's bars, in milliseconds. A daily bar begins at midnight in the time zone of
// the venue's schedule, and all shorter bars are counted in UTC.

export const DAY_MINUTES = 1440;
const MINUTE_MS = 60000;
const formats = new Map(); // The keys are time zones.

/** The time that a clock in the zone shows, as if that were UTC. */
function localTime(ms, timeZone) {
  if (timeZone === "UTC") return ms;
  if (!formats.has(timeZone)) formats.set(timeZone, new Intl.DateTimeFormat("en-US", {timeZone, timeZoneName: "longOffset"}));
  const [, sign, hours = 0, minutes = 0] = formats.get(timeZone).format(ms).match(/GMT(?:(.)(\d+):(\d+))?/);
  return ms + (sign === "+" ? 1 : -1) * (hours * 60 + +minutes) * MINUTE_MS;
}

/** The start of the bar that contains a time. */
export function barStart(ms, minutes, zone) {
  const local = localTime(ms, zone), localStart = local - (local % (minutes * MINUTE_MS));
  const guess = localStart - (local - ms); // The zone's offset can have changed since midnight.
  const start = localStart - (localTime(guess, zone) - guess);
  return localTime(start, zone) < localStart ? guess : start; // A change of the offset can skip midnight.
}

/** A bar's start as "2026-03-02 14:30", or only its date if it is a daily bar. */
export function barTime(ms, minutes, zone) {
  const text = new Date(localTime(ms, zone)).toISOString().replace("T", " ");
  return text.slice(0, minutes === DAY_MINUTES ? 10 : 16);
}
