// Posts a body to a URL with a length, in chunks and with Expect, and prints each response.
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

void main(String[] args) throws Exception {
    var client = HttpClient.newHttpClient();
    var plain = HttpRequest.newBuilder(URI.create(args[0])).POST(BodyPublishers.ofString(args[1]));
    var stream = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(args[1].getBytes()));
    for (var request : List.of(plain, plain.copy().POST(stream), plain.copy().expectContinue(true))) {
        IO.println(client.send(request.build(), BodyHandlers.ofString()).body());
    }
}
