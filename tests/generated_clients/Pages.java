// Places five orders and pages through them, with the client that OpenAPI Generator has made.
// That client uses the JDK's HttpClient with its defaults.

import java.util.stream.Collectors;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.DefaultApi;
import org.openapitools.client.model.Order;
import org.openapitools.client.model.OrderEntry;
import org.openapitools.client.model.Orders;
import org.openapitools.client.model.TokenRequest;

public class Pages {
    public static void main(String[] arguments) throws Exception {
        ApiClient client = new ApiClient();
        client.updateBaseUri(arguments[0]);
        TokenRequest login = new TokenRequest().user("U1").password("P1");
        String token = new DefaultApi(client)
            .postTokens(DefaultApi.APIPostTokensRequest.newBuilder().tokenRequest(login).build())
            .getToken();
        client.setRequestInterceptor(request -> request.header("Authorization", "Bearer " + token));
        DefaultApi api = new DefaultApi(client);
        var query = DefaultApi.APIGetOrdersRequest.newBuilder().account("A1").limit(2);
        for (int number = 0; number < 5; number++) {
            OrderEntry entry = new OrderEntry().clientOrderId("order-" + number).account("A1")
                .symbol("OAK").side(OrderEntry.SideEnum.BUY).price("99.00").orderQty("10");
            var request = DefaultApi.APIPostOrdersRequest.newBuilder().orderEntry(entry).build();
            query.minSeq(api.postOrders(request).getSeq());
        }
        Orders page;
        do {
            page = api.getOrders(query.build());
            System.out.println(
                page.getOrders().stream().map(Order::getClientOrderId).collect(Collectors.joining(" ")));
            query.cursor(page.getNext());
        } while (page.getNext() != null);
    }
}
