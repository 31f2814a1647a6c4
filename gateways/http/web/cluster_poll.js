// Asks for the cluster's status whenever the stream does not deliver it. That is the case before the
// login and without a leader, and `GET /v1/cluster` needs neither.
import {pause, PREFIX} from "./api.js";
import {state} from "./state.js";
import {isStreaming, receiveCluster} from "./stream.js";

const CHECK_MS = 250;
const POLL_MS = 1000;
const RESPONSE_MS = 4000;

/** The request has no token, so that it neither depends on the login nor uses up its rate limit. */
async function poll() {
  const known = state.cluster;
  const response = await fetch(`${PREFIX}/v1/cluster`, {signal: AbortSignal.timeout(RESPONSE_MS)});
  const cluster = await response.json();
  // An anonymous client receives no gateways, which does not mean that there are none.
  if (response.ok && state.cluster === known) receiveCluster({...cluster, gateways: null});
}

export async function watchCluster() {
  for (;;) {
    const isDue = !state.cluster || Date.now() - state.clusterAt >= POLL_MS;
    if (isDue && !isStreaming() && !document.hidden) await poll().catch(() => pause(POLL_MS)); // The page shows for how long it has failed.
    await pause(CHECK_MS);
  }
}
