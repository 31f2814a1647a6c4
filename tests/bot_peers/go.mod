module quorate.test/botpeers

go 1.27

require (
	github.com/adshao/go-binance/v2 v2.8.7
	github.com/alpacahq/alpaca-trade-api-go/v3 v3.9.1
	github.com/shopspring/decimal v1.6.0
)

require (
	cloud.google.com/go v0.123.0 // indirect
	github.com/bitly/go-simplejson v0.5.1 // indirect
	github.com/coder/websocket v1.8.17 // indirect
	github.com/google/uuid v1.6.0 // indirect
	github.com/gorilla/websocket v1.5.3 // indirect
	github.com/josharian/intern v1.0.0 // indirect
	github.com/jpillora/backoff v1.1.0 // indirect
	github.com/mailru/easyjson v0.9.2 // indirect
	github.com/vmihailenco/msgpack/v5 v5.4.1 // indirect
	github.com/vmihailenco/tagparser/v2 v2.0.0 // indirect
)
