// Takes orders through their whole life with Alpaca's Go SDK, and prints what the SDK reports.
//
// The program sets no address and no key. The SDK reads them from the environment variables that
// `oms run-bot` sets. Never start it in another way: the SDK's default is the real service.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/alpacahq/alpaca-trade-api-go/v3/alpaca"
	"github.com/alpacahq/alpaca-trade-api-go/v3/marketdata"
	"github.com/alpacahq/alpaca-trade-api-go/v3/marketdata/stream"
	"github.com/shopspring/decimal"

	"quorate.test/botpeers/steps"
)

const symbol = "OAK"

var (
	trading = alpaca.NewClient(alpaca.ClientOpts{})
	data    = marketdata.NewClient(marketdata.ClientOpts{})
	updates = make(chan alpaca.TradeUpdate, 1000)
	trades  = make(chan stream.Trade, 1000)
	quotes  = make(chan stream.Quote, 1000)
)

func main() {
	if os.Getenv("QUORATE_VENUE") == "" {
		log.Fatal("start this program with `oms run-bot`")
	}
	readReferenceData()
	readPrices()
	subscribe()
	trade()
	readHistory()
	readBalances()
}

func readReferenceData() {
	asset := steps.Must(trading.GetAsset(symbol))
	fmt.Println("asset", asset.Symbol, asset.Class, asset.Status, asset.Tradable)
	listed := steps.Must(trading.GetAssets(alpaca.GetAssetsRequest{Status: "active"}))
	for _, other := range listed {
		if other.ID == asset.ID {
			fmt.Println("listed", other.Symbol)
		}
	}
	fmt.Println("open", steps.Must(trading.GetClock()).IsOpen)
	day := time.Date(2030, time.January, 8, 0, 0, 0, 0, time.UTC)
	days := steps.Must(trading.GetCalendar(alpaca.GetCalendarRequest{Start: day, End: day}))
	fmt.Println("calendar", days[0].Date)
}

func readPrices() {
	quote := steps.Must(data.GetLatestQuote(symbol, marketdata.GetLatestQuoteRequest{}))
	fmt.Println("quote", quote.BidPrice, quote.AskPrice)
	last := steps.Must(data.GetLatestTrade(symbol, marketdata.GetLatestTradeRequest{}))
	fmt.Println("last", last.Size, last.Price)
	snapshot := steps.Must(data.GetSnapshot(symbol, marketdata.GetSnapshotRequest{}))
	fmt.Println("snapshot", snapshot.LatestTrade.Price, snapshot.DailyBar.Close)
	request := marketdata.GetBarsRequest{
		TimeFrame: marketdata.OneMin,
		Start:     time.Now().Add(-time.Hour),
	}
	for _, bar := range steps.Must(data.GetBars(symbol, request)) {
		fmt.Println("bar", bar.Volume, bar.Close)
	}
}

func subscribe() {
	prices := stream.NewStocksClient(
		marketdata.IEX,
		stream.WithLogger(stream.ErrorOnlyLogger()),
		stream.WithTrades(func(event stream.Trade) { trades <- event }, symbol),
		stream.WithQuotes(func(event stream.Quote) { quotes <- event }, symbol),
	)
	steps.Check(prices.Connect(context.Background()))
	go func() {
		handler := func(update alpaca.TradeUpdate) { updates <- update }
		request := alpaca.StreamTradeUpdatesRequest{}
		err := trading.StreamTradeUpdates(context.Background(), handler, request)
		log.Panic("the stream of trade updates has ended: ", err)
	}()
	steps.Probe(updates, func(clientOrderID string) {
		buyAtLimit(clientOrderID, "98", alpaca.IOC)
	})
}

func trade() {
	first := buyAtLimit("first", "100", alpaca.GTC)
	printUpdate()
	quote := steps.Next(quotes, func(event stream.Quote) bool { return event.BidPrice > 99 })
	fmt.Println("streamed bid", quote.BidPrice)

	fmt.Println("waiting for a partial fill")
	printUpdate()
	public := steps.Next(trades, func(event stream.Trade) bool { return event.Price < 101 })
	fmt.Println("streamed trade", public.Size, public.Price)
	printOrder("queried", steps.Must(trading.GetOrderByClientOrderID("first")))

	change := alpaca.ReplaceOrderRequest{LimitPrice: number("100.5"), ClientOrderID: "second"}
	second := steps.Must(trading.ReplaceOrder(first.ID, change))
	fmt.Println("replaced", second.ClientOrderID, second.LimitPrice)
	for _, order := range steps.Must(trading.GetOrders(alpaca.GetOrdersRequest{})) {
		printOrder("open", &order)
	}
	steps.Check(trading.CancelOrder(second.ID))
	for printUpdate() != "canceled" {
	}

	steps.Must(trading.PlaceOrder(alpaca.PlaceOrderRequest{
		Symbol:        symbol,
		Qty:           number("5"),
		Side:          alpaca.Buy,
		Type:          alpaca.Market,
		TimeInForce:   alpaca.Day,
		ClientOrderID: "third",
	}))
	for printUpdate() != "fill" {
	}
}

func readHistory() {
	request := alpaca.GetOrdersRequest{Status: "closed", Direction: "asc", Limit: 500}
	for _, order := range steps.Must(trading.GetOrders(request)) {
		if !isProbe(order) {
			printOrder("history", &order)
		}
	}
	fills := alpaca.GetAccountActivitiesRequest{ActivityTypes: []string{"FILL"}, Direction: "asc"}
	for _, fill := range steps.Must(trading.GetAccountActivities(fills)) {
		fmt.Println("activity", fill.Type, fill.Side, fill.Qty, fill.Price)
	}
	paged := marketdata.GetTradesRequest{Start: time.Now().Add(-time.Hour), PageLimit: 2}
	for _, public := range steps.Must(data.GetTrades(symbol, paged)) {
		fmt.Println("public trade", public.Size, public.Price)
	}
}

func readBalances() {
	for _, position := range steps.Must(trading.GetPositions()) {
		fmt.Println("position", position.Symbol, position.Qty, position.CostBasis)
	}
	fmt.Println("cash", steps.Must(trading.GetAccount()).Cash)
}

func buyAtLimit(clientOrderID, price string, timeInForce alpaca.TimeInForce) *alpaca.Order {
	return steps.Must(trading.PlaceOrder(alpaca.PlaceOrderRequest{
		Symbol:        symbol,
		Qty:           number("10"),
		Side:          alpaca.Buy,
		Type:          alpaca.Limit,
		LimitPrice:    number(price),
		TimeInForce:   timeInForce,
		ClientOrderID: clientOrderID,
	}))
}

// printUpdate prints the next trade update, and returns the name of its event.
func printUpdate() string {
	update := steps.Next(updates, func(update alpaca.TradeUpdate) bool {
		return !isProbe(update.Order)
	})
	printOrder("event "+update.Event, &update.Order)
	if update.Qty != nil {
		fmt.Println("executed", update.Qty, update.Price, "position", update.PositionQty)
	}
	return update.Event
}

func printOrder(label string, order *alpaca.Order) {
	fmt.Println(label, order.ClientOrderID, order.Type, order.Status, order.FilledQty)
}

func isProbe(order alpaca.Order) bool {
	return strings.HasPrefix(order.ClientOrderID, "probe-")
}

func number(text string) *decimal.Decimal {
	value := decimal.RequireFromString(text)
	return &value
}
