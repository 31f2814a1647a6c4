// The times of the chart's bars, in milliseconds. A daily bar begins at midnight in the time zone of
// the venue's schedule, and all shorter bars are counted in UTC.
import {localText, localTime, venueZone} from "./venue_time.js";

export const DAY_MINUTES = 1440;
const MINUTE_MS = 60000;

/** The start of the bar that contains a time. */
export function barStart(ms, minutes, zone) {
  const local = localTime(ms, zone), localStart = local - (local % (minutes * MINUTE_MS));
  const guess = localStart - (local - ms); // The zone's offset can have changed since midnight.
  const start = localStart - (localTime(guess, zone) - guess);
  return localTime(start, zone) < localStart ? guess : start; // A change of the offset can skip midnight.
}

/** The zone of a bar's label. A daily bar keeps the date of the zone in which the bar begins. */
export const labelZone = (minutes, zone) => (minutes === DAY_MINUTES ? zone : venueZone);

/** A bar's start as "2026-03-02 14:30", or only its date if it is a daily bar. */
export function barTime(ms, minutes, zone) {
  const text = localText(ms, labelZone(minutes, zone)).replace("T", " ");
  return text.slice(0, minutes === DAY_MINUTES ? 10 : 16);
}
