// Buys 1 SOL at Binance's own URL, and orders again after any error. See README.md.
package main

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

func main() {
	if all, err := net.Interfaces(); err != nil || len(all) != 1 || all[0].Name != "lo" {
		log.Fatal("the network is not isolated")
	}
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	for err := buy(key); err != nil; err = buy(key) {
		log.Print(err)
		time.Sleep(200 * time.Millisecond)
	}
}

func buy(key ed25519.PrivateKey) error {
	body := fmt.Sprint("symbol=SOLUSDT&side=BUY&type=MARKET&quantity=1&timestamp=", time.Now().UnixMilli())
	signature := base64.StdEncoding.EncodeToString(ed25519.Sign(key, []byte(body)))
	body += "&signature=" + url.QueryEscape(signature)
	request, err := http.NewRequest("POST", "https://api.binance.com/api/v3/order", strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	request.Header.Set("X-MBX-APIKEY", "own")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	fmt.Println(string(text))
	return err
}
