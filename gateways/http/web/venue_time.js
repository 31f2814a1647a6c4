// Converts between instants and the times that the console shows, which are in the venue's time zone.
// The browser's own zone is never used.

const MINUTE_MS = 60000;
const DAY_MS = 86400000;
const formats = new Map(); // The keys are time zones.

/** The name of the zone in which all times are shown. */
export let venueZone = "UTC";

/** Use the zone from the cluster's status, or UTC if the browser has no rules for that zone. */
export function setVenueZone(zone = "UTC") {
  try {
    localTime(0, zone);
    venueZone = zone;
  } catch {
    venueZone = "UTC";
  }
}

/** The time that a clock in the zone shows, as if that were UTC. */
export function localTime(ms, timeZone = venueZone) {
  if (timeZone === "UTC") return ms;
  if (!formats.has(timeZone)) formats.set(timeZone, new Intl.DateTimeFormat("en-US", {timeZone, timeZoneName: "longOffset"}));
  const [, sign, hours = 0, minutes = 0] = formats.get(timeZone).format(ms).match(/GMT(?:(.)(\d+):(\d+))?/);
  return ms + (sign === "+" ? 1 : -1) * (hours * 60 + +minutes) * MINUTE_MS;
}

/** An instant, in milliseconds or as text, in the form "2026-03-02T14:30:00". */
export const localText = (time, zone = venueZone) => new Date(localTime(+new Date(time), zone)).toISOString().slice(0, 19);

export const clock = (time) => localText(time).slice(11);

/** The first instant at which the venue's clock shows a date and time, or NaN if there is none. */
export function instantOf(text) {
  const local = Date.parse(`${text}Z`);
  if (Number.isNaN(local)) return NaN;
  const candidates = [local - DAY_MS, local + DAY_MS].map((near) => local - (localTime(near) - near));
  return candidates.find((ms) => localTime(ms) === local) ?? NaN;
}
