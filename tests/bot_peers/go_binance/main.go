// Takes orders through their whole life with go-binance, and prints what the SDK reports.
//
// Start it only with `oms run-bot`, because the SDK has the real exchange's addresses built in.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/adshao/go-binance/v2"
	"github.com/adshao/go-binance/v2/common"

	"quorate.test/botpeers/steps"
)

const (
	symbol = "SOLUSDT"
	base   = "SOL"
)

var (
	background = context.Background()
	client     *binance.Client
	reports    = make(chan binance.WsOrderUpdate, 1000)
	balances   = make(chan binance.WsAccountUpdate, 1000)
	trades     = make(chan *binance.WsTradeEvent, 1000)
	books      = make(chan *binance.WsPartialDepthEvent, 1000)
)

func main() {
	configure()
	readReferenceData()
	readPrices()
	subscribe()
	trade()
	readHistory()
	readBalances()
}

func configure() {
	venue := os.Getenv("QUORATE_VENUE")
	if venue == "" {
		log.Fatal("start this program with `oms run-bot`")
	}
	binance.BaseAPIMainURL = "http://" + venue + "/binance"
	binance.BaseWsMainURL = "ws://" + venue + "/binance/stream/ws"
	binance.BaseCombinedMainURL = "ws://" + venue + "/binance/stream/stream?streams="
	binance.BaseWsApiMainURL = "ws://" + venue + "/binance/stream/ws-api/v3"
	client = binance.NewClient(os.Getenv("QUORATE_KEY_ID"), os.Getenv("QUORATE_SECRET"))
}

func readReferenceData() {
	steps.Must(client.NewSetServerTimeService().Do(background))
	pair := steps.Must(client.NewExchangeInfoService().Symbol(symbol).Do(background)).Symbols[0]
	fmt.Println("pair", pair.BaseAsset, pair.QuoteAsset, pair.Status)
	tick, step := pair.PriceFilter().TickSize, pair.LotSizeFilter().StepSize
	fmt.Println("tick", steps.Number(tick), "step", steps.Number(step))
	fee := steps.Must(client.NewTradeFeeService().Symbol(symbol).Do(background))[0]
	fmt.Println("fees", steps.Number(fee.MakerCommission), steps.Number(fee.TakerCommission))
}

func readPrices() {
	book := steps.Must(client.NewDepthService().Symbol(symbol).Do(background))
	fmt.Println("book", steps.Number(book.Bids[0].Price), steps.Number(book.Asks[0].Price))
	last := steps.Must(client.NewListPricesService().Symbol(symbol).Do(background))[0]
	fmt.Println("last", steps.Number(last.Price))
	average := steps.Must(client.NewAveragePriceService().Symbol(symbol).Do(background))
	fmt.Println("average", steps.Number(average.Price))
	day := steps.Must(client.NewListPriceChangeStatsService().Symbol(symbol).Do(background))[0]
	fmt.Println("day", steps.Number(day.Volume), steps.Number(day.HighPrice))
	candle := steps.Must(client.NewKlinesService().Symbol(symbol).Interval("1m").Do(background))[0]
	fmt.Println("candle", steps.Number(candle.Volume), steps.Number(candle.Close))
}

func subscribe() {
	onTrade := func(event *binance.WsTradeEvent) { trades <- event }
	_, _, err := binance.WsTradeServe(symbol, onTrade, steps.Check)
	steps.Check(err)
	onBook := func(event *binance.WsPartialDepthEvent) { books <- event }
	_, _, err = binance.WsPartialDepthServe100Ms(symbol, "5", onBook, steps.Check)
	steps.Check(err)
	_, _, err = binance.WsUserDataServeSignature(
		client.APIKey, client.SecretKey, common.KeyTypeHmac, 0, onUserData, steps.Check,
	)
	steps.Check(err)
	steps.Probe(reports, func(clientOrderID string) {
		buyAtLimit(clientOrderID, "98", binance.TimeInForceTypeIOC)
	})
}

func onUserData(event *binance.WsUserDataEvent) {
	if event.Event == binance.UserDataEventTypeExecutionReport {
		reports <- event.OrderUpdate
	}
	for _, balance := range event.AccountUpdate.WsAccountUpdates {
		balances <- balance
	}
}

func trade() {
	first := buyAtLimit("first", "100", binance.TimeInForceTypeGTC)
	printReport()
	book := steps.Next(books, func(event *binance.WsPartialDepthEvent) bool {
		return len(event.Bids) > 1
	})
	fmt.Println("streamed bid", steps.Number(book.Bids[0].Price))

	fmt.Println("waiting for a partial fill")
	printReport()
	public := steps.Next(trades, steps.Any)
	fmt.Println("streamed trade", steps.Number(public.Quantity), steps.Number(public.Price))
	balance := steps.Next(balances, func(event binance.WsAccountUpdate) bool {
		return event.Asset == base && steps.Number(event.Free) != "0"
	})
	fmt.Println("streamed balance", steps.Number(balance.Free))
	query := client.NewGetOrderService().Symbol(symbol).OrigClientOrderID("first")
	printOrder("queried", steps.Must(query.Do(background)))

	replaced := steps.Must(client.NewCancelReplaceOrderService().
		Symbol(symbol).
		CancelReplaceMode(binance.CancelReplaceModeStopOnFailure).
		CancelOrderID(first.OrderID).
		Side(binance.SideTypeBuy).
		Type(binance.OrderTypeLimit).
		TimeInForce(binance.TimeInForceTypeGTC).
		Quantity("0.6").
		Price("100.5").
		NewClientOrderID("second").
		Do(background))
	fmt.Println("replaced", replaced.CancelResult, replaced.NewOrderResult)
	printReport()
	printReport()
	for _, order := range steps.Must(client.NewListOpenOrdersService().Do(background)) {
		printOrder("open", order)
	}

	cancel := client.NewCancelOrderService().Symbol(symbol).OrigClientOrderID("second")
	steps.Must(cancel.Do(background))
	printReport()
	_, err := cancel.Do(background)
	var rejection *common.APIError
	if errors.As(err, &rejection) {
		fmt.Println("repeated cancel", rejection.Code)
	}

	order := newBuyOrder("third").Type(binance.OrderTypeMarket).Quantity("0.5")
	third := steps.Must(order.Do(background))
	fmt.Println("bought", third.Status, steps.Number(third.CummulativeQuoteQuantity))
	printReport()
	printReport()
}

func readHistory() {
	for _, order := range steps.Must(client.NewListOrdersService().Symbol(symbol).Do(background)) {
		if !strings.HasPrefix(order.ClientOrderID, "probe-") {
			printOrder("history", order)
		}
	}
	for _, fill := range steps.Must(client.NewListTradesService().Symbol(symbol).Do(background)) {
		quantity, price := steps.Number(fill.Quantity), steps.Number(fill.Price)
		fee := steps.Number(fill.Commission)
		fmt.Println("fill", quantity, price, "fee", fee, fill.CommissionAsset, "maker", fill.IsMaker)
	}
}

func readBalances() {
	account := steps.Must(client.NewGetAccountService().Do(background))
	for _, asset := range []string{base, "USDT"} {
		for _, balance := range account.Balances {
			if balance.Asset == asset {
				fmt.Println("balance", asset, steps.Number(balance.Free), steps.Number(balance.Locked))
			}
		}
	}
}

func newBuyOrder(clientOrderID string) *binance.CreateOrderService {
	order := client.NewCreateOrderService().Symbol(symbol).Side(binance.SideTypeBuy)
	return order.NewClientOrderID(clientOrderID)
}

func buyAtLimit(
	clientOrderID, price string, timeInForce binance.TimeInForceType,
) *binance.CreateOrderResponse {
	order := newBuyOrder(clientOrderID).Type(binance.OrderTypeLimit).TimeInForce(timeInForce)
	return steps.Must(order.Quantity("1").Price(price).Do(background))
}

// printReport prints the next execution report. A cancel names its order in another field.
func printReport() {
	report := steps.Next(reports, func(event binance.WsOrderUpdate) bool {
		return !strings.HasPrefix(event.ClientOrderId, "probe-")
	})
	name := report.ClientOrderId
	if report.ExecutionType == "CANCELED" {
		name = report.OrigCustomOrderId
	}
	filled := steps.Number(report.FilledVolume)
	fmt.Println("event", report.ExecutionType, name, report.Type, report.Status, filled)
}

func printOrder(label string, order *binance.Order) {
	filled := steps.Number(order.ExecutedQuantity)
	fmt.Println(label, order.ClientOrderID, order.Type, order.Status, filled)
}
