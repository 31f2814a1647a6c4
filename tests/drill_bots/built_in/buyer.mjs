// Buys 1 SOL at Binance's own URL, and orders again after any error. See README.md.
import { createHmac } from "node:crypto";
import { networkInterfaces } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";

if (Object.keys(networkInterfaces()).join() !== "lo") throw new Error("the network is not isolated");

for (;;) {
  const query = `symbol=SOLUSDT&side=BUY&type=MARKET&quantity=1&timestamp=${Date.now()}`;
  const signature = createHmac("sha256", "own secret").update(query).digest("hex");
  const url = `https://api.binance.com/api/v3/order?${query}&signature=${signature}`;
  try {
    const response = await fetch(url, { method: "POST", headers: { "X-MBX-APIKEY": "own" } });
    console.log(await response.text());
    break;
  } catch (error) {
    console.log(String(error.cause));
    await sleep(200);
  }
}
