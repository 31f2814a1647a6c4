// Posts a body to a URL with a length, in chunks and with Expect, and prints each response.
import {once} from "node:events";
import {request} from "node:http";
import {text} from "node:stream/consumers";

const [url, body] = process.argv.slice(2);
console.log(await (await fetch(url, {method: "POST", body})).text());
for (const headers of [{}, {Expect: "100-continue"}]) {
  const sent = request(url, {method: "POST", headers});
  if (headers.Expect) await once(sent, "continue");
  sent.write(body);
  const [response] = await once(sent.end(), "response");
  console.log(await text(response));
}
