// Ends the messages of an outage with the outage.
import {isUnknown, pause} from "./api.js";
import {state} from "./state.js";

const SHOWN_MS = 3000; // A message stays at least this long, so that it can be read.
const CHECK_MS = 250;

/** If an outage has caused the error that `node` shows, remove the text once the venue has a leader. */
export async function withdrawAfterOutage(node, error) {
  if (!isUnknown(error) && error.code !== "UNAVAILABLE") return;
  const text = node.textContent, earliest = Date.now() + SHOWN_MS;
  while (node.textContent === text) {
    if (state.cluster?.leader && state.clusterAt > earliest) return node.replaceChildren();
    await pause(CHECK_MS);
  }
}
