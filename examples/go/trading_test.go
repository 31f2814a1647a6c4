// Tests of the kind that a trading application needs. Run them with `go test -count=1 .`.
package trading

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

type order struct {
	ID     string `json:"order_id"`
	Status string `json:"ord_status"`
}

type process struct {
	Name      string
	IsRunning bool `json:"is_running"`
}

type processes struct {
	Processes []process
	Leader    string
}

func limit(id, side, quantity, price string) object {
	return object{
		"client_order_id": id, "symbol": "ALDER", "side": side, "order_qty": quantity, "price": price,
	}
}

// place repeats an order until its outcome is known. The client order ID makes that safe.
func (u *user) place(request object) (placed order, attempts int) {
	u.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for attempts = 1; ; attempts++ {
		err := u.call(http.MethodPost, "/v1/orders", "", request, &placed)
		if err == nil {
			return placed, attempts
		}
		rejection, isRejected := errors.AsType[*problem](err)
		isFinal := isRejected && rejection.Status < 500
		if isFinal || time.Now().After(deadline) {
			u.t.Fatalf("order %v: %v", request["client_order_id"], err)
		}
		time.Sleep(100 * time.Millisecond) // During an election, the venue answers 503.
	}
}

func (u *user) openOrders() int {
	u.t.Helper()
	var answer struct{ Orders []order }
	u.get("/v1/orders?open=true", &answer)
	return len(answer.Orders)
}

func (u *user) cash() float64 {
	u.t.Helper()
	var answer struct{ Balances []struct{ Cash string } }
	u.get("/v1/accounts/"+u.account, &answer)
	return number(u.t, answer.Balances[0].Cash)
}

func (admin *user) deposit(key string, trader *user, amount string) {
	admin.t.Helper()
	request := object{"account": trader.account, "amount": amount}
	if err := admin.call(http.MethodPost, "/v1/admin/deposit", key, request, nil); err != nil {
		admin.t.Fatal(err)
	}
}

// number reads a decimal string. A float is exact enough for the round amounts of these tests.
func number(t *testing.T, text string) float64 {
	t.Helper()
	value, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return value
}

func TestTradingSurvivesALostResponseAndAFailover(t *testing.T) {
	admin := freshVenue(t)
	buyer := admin.addTrader(object{})
	seller := admin.addTrader(object{"ALDER": "100"})
	admin.deposit("first-deposit", buyer, "5000")

	seller.place(limit("offer", "SELL", "100", "25.00"))
	bought, _ := buyer.place(limit("first", "BUY", "40", "25.00"))
	expect(t, "the first order", bought.Status, "FILLED")

	// The connection closes in the middle of the response. The repeated order must not buy again.
	admin.post("/v1/test/provoke", object{"user": buyer.name, "fault": "half"}, nil)
	bought, attempts := buyer.place(limit("second", "BUY", "10", "25.00"))
	expect(t, "the second order", bought.Status, "FILLED")
	expect(t, "whether the order was repeated", attempts > 1, true)

	// The seller's order outlives the leader that accepted it.
	var killed process
	admin.post("/v1/test/kill", object{"process": "leader"}, &killed)
	bought, _ = buyer.place(limit("third", "BUY", "20", "25.00"))
	expect(t, "the third order", bought.Status, "FILLED")
	var now processes
	admin.get("/v1/test/processes", &now)
	if now.Leader == "" || now.Leader == killed.Name {
		t.Fatalf("the leader is %q after %s was killed", now.Leader, killed.Name)
	}

	var statement struct {
		Rows []struct{ What, Amount string }
	}
	buyer.get("/v1/reports/statement?account="+buyer.account, &statement)
	var movements []string
	for _, row := range statement.Rows {
		if row.Amount != "" {
			amount := strconv.FormatFloat(number(t, row.Amount), 'f', -1, 64)
			movements = append(movements, row.What+" "+amount)
		}
	}
	expect(t, "the statement", strings.Join(movements, ", "),
		"DEPOSIT 5000, TRADE -1000, TRADE -250, TRADE -500")

	expect(t, "the seller's number of open orders", seller.openOrders(), 1)
	admin.post("/v1/test/reset", nil, &now)
	for _, one := range now.Processes {
		expect(t, "whether "+one.Name+" is running", one.IsRunning, true)
	}
	expect(t, "the seller's number of open orders", seller.openOrders(), 0)
	expect(t, "the buyer's cash", buyer.cash(), 0)
}

func TestADepositIsAppliedOnceUntilTheNextReset(t *testing.T) {
	admin := freshVenue(t)
	trader := admin.addTrader(object{})
	admin.deposit("first-deposit", trader, "100")
	admin.deposit("first-deposit", trader, "100")
	expect(t, "the cash after a repeated deposit", trader.cash(), 100)

	admin.post("/v1/test/reset", nil, nil)
	admin.deposit("first-deposit", trader, "100")
	expect(t, "the cash after a reset and the same deposit", trader.cash(), 100)
}

func TestOnlyAnAdministratorControlsTheVenue(t *testing.T) {
	trader := freshVenue(t).addTrader(object{})
	err := trader.call(http.MethodPost, "/v1/test/kill", "", object{"process": "leader"}, nil)
	rejection, isRejected := errors.AsType[*problem](err)
	if !isRejected {
		t.Fatalf("the request was not rejected: %v", err)
	}
	expect(t, "the error code", rejection.Code, "FORBIDDEN")
}
