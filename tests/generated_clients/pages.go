// Places five orders and pages through them, with the client that OpenAPI Generator has made.
package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"strings"

	quorate "example.org/quorate/client"
)

// A sequence number has 64 bits.
var _ int64 = new(quorate.TraderAdded).GetEventSeq()

func must[T any](value T, _ *http.Response, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func main() {
	configuration := quorate.NewConfiguration()
	configuration.Servers = quorate.ServerConfigurations{{URL: os.Args[1]}}
	api := quorate.NewAPIClient(configuration).DefaultAPI
	login := quorate.NewTokenRequest()
	login.SetUser("U1")
	login.SetPassword("P1")
	token := must(api.PostTokens(context.Background()).TokenRequest(*login).Execute())
	asUser := context.WithValue(context.Background(), quorate.ContextAccessToken, token.Token)
	query := api.GetOrders(asUser).Account("A1").Limit(2)
	for number := range 5 {
		entry := quorate.NewOrderEntryWithDefaults()
		entry.SetClientOrderId(fmt.Sprintf("order-%d", number))
		entry.SetAccount("A1")
		entry.SetSymbol("OAK")
		entry.SetSide("BUY")
		entry.SetPrice("99.00")
		entry.SetOrderQty("10")
		query = query.MinSeq(must(api.PostOrders(asUser).OrderEntry(*entry).Execute()).GetSeq())
	}
	for {
		page := must(query.Execute())
		var ids []string
		for _, order := range page.Orders {
			ids = append(ids, order.GetClientOrderId())
		}
		fmt.Println(strings.Join(ids, " "))
		if page.GetNext() == "" {
			return
		}
		query = query.Cursor(page.GetNext())
	}
}
