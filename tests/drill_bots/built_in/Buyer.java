// Buys 1 SOL at Binance's own URL, and orders again after any error. See README.md.
import static java.nio.charset.StandardCharsets.UTF_8;

import module java.net.http;
import java.security.Signature;

void main() throws Exception {
    if (!NetworkInterface.networkInterfaces().allMatch(one -> one.getName().equals("lo"))) {
        throw new IllegalStateException("the network is not isolated");
    }
    var keys = KeyPairGenerator.getInstance("RSA");
    keys.initialize(2048);
    var signer = Signature.getInstance("SHA256withRSA");
    signer.initSign(keys.generateKeyPair().getPrivate());
    var client = HttpClient.newHttpClient();
    while (true) {
        var query = "symbol=SOLUSDT&side=BUY&type=MARKET&quantity=1&recvWindow=60000&timestamp="
                + System.currentTimeMillis();
        signer.update(query.getBytes(UTF_8));
        var signature = Base64.getEncoder().encodeToString(signer.sign());
        query += "&signature=" + URLEncoder.encode(signature, UTF_8);
        var request = HttpRequest.newBuilder(URI.create("https://api.binance.com/api/v3/order?" + query))
                .header("X-MBX-APIKEY", "own")
                .POST(HttpRequest.BodyPublishers.noBody())
                .build();
        try {
            IO.println(client.send(request, HttpResponse.BodyHandlers.ofString()).body());
            return;
        } catch (IOException error) {
            IO.println(error);
            Thread.sleep(200);
        }
    }
}
