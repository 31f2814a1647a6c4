// Places five orders and pages through them, with the client that OpenAPI Generator has made.
import {Configuration, DefaultApi} from "./index";

declare const process: {argv: string[]};

async function main(basePath: string): Promise<void> {
  const anonymous = new DefaultApi(new Configuration({basePath}));
  const {token} = await anonymous.postTokens({tokenRequest: {user: "U1", password: "P1"}});
  const api = new DefaultApi(new Configuration({basePath, accessToken: token}));
  let minSeq: string | undefined;
  for (let number = 0; number < 5; number++) {
    const order = await api.postOrders({
      orderEntry: {clientOrderId: `order-${number}`, account: "A1", symbol: "OAK", side: "BUY", price: "99.00", orderQty: "10"},
    });
    minSeq = order.seq;
  }
  let cursor: string | undefined;
  do {
    const page = await api.getOrders({account: "A1", limit: 2, cursor, minSeq});
    console.log(page.orders.map((order) => order.clientOrderId).join(" "));
    cursor = page.next ?? undefined;
  } while (cursor);
}

main(process.argv[2]);
