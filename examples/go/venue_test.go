// A small client of a Quorate test venue. It uses only HTTP and the standard library.
//
// These environment variables select the venue. The defaults suit the container.
//
//	QUORATE_URL          the HTTP gateway (default: https://localhost:9002)
//	QUORATE_CERTIFICATE  a PEM file with the certificate to trust (default: the system's)
//	QUORATE_USER         an administrator (default: ROOT)
//	QUORATE_PASSWORD     the administrator's password (default: ROOTWIND)
package trading

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"testing"
	"time"
)

// object is the body of a request.
type object = map[string]any

// problem is an error response. Programs test its code.
type problem struct {
	Status int    `json:"status"`
	Code   string `json:"code"`
	Detail string `json:"detail"`
}

func (p *problem) Error() string {
	return fmt.Sprintf("%d %s: %s", p.Status, p.Code, p.Detail)
}

// user is a logged-in user. Each has its own connections, so that a fault affects no other user.
type user struct {
	t       *testing.T
	http    *http.Client
	token   string
	name    string
	account string
}

func setting(name, otherwise string) string {
	return cmp.Or(os.Getenv(name), otherwise)
}

func logIn(t *testing.T, name, password string) *user {
	t.Helper()
	transport := &http.Transport{}
	if file := os.Getenv("QUORATE_CERTIFICATE"); file != "" {
		pem, err := os.ReadFile(file)
		trusted := x509.NewCertPool()
		if err != nil || !trusted.AppendCertsFromPEM(pem) {
			t.Fatalf("%s is not a readable PEM certificate (%v)", file, err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: trusted}
	}
	t.Cleanup(transport.CloseIdleConnections)
	u := &user{t: t, http: &http.Client{Transport: transport, Timeout: 2 * time.Minute}, name: name}
	var answer struct{ Token string }
	u.post("/v1/tokens", object{"user": name, "password": password}, &answer)
	u.token = answer.Token
	return u
}

// freshVenue logs in the administrator, and resets the venue before and after the test.
func freshVenue(t *testing.T) *user {
	t.Helper()
	admin := logIn(t, setting("QUORATE_USER", "ROOT"), setting("QUORATE_PASSWORD", "ROOTWIND"))
	admin.post("/v1/test/reset", nil, nil)
	t.Cleanup(func() { admin.post("/v1/test/reset", nil, nil) })
	return admin
}

// addTrader creates a user with an account of its own, and logs it in. A reset does not remove
// users, so the name is random.
func (admin *user) addTrader(shares object) *user {
	admin.t.Helper()
	code := rand.Text()
	request := object{"name": "T" + code[:5], "account": "T" + code[5:8], "shares": shares}
	var added struct{ User, Password, Account string }
	admin.post("/v1/admin/add-trader", request, &added)
	trader := logIn(admin.t, added.User, added.Password)
	trader.account = added.Account
	return trader
}

// call sends one request, and decodes the response into answer unless that is nil. The error is a
// *problem if the venue rejected the request. After any other error, the outcome is unknown.
func (u *user) call(method, path, idempotencyKey string, body object, answer any) error {
	var sent []byte
	if body != nil {
		var err error
		if sent, err = json.Marshal(body); err != nil {
			return err
		}
	}
	url := setting("QUORATE_URL", "https://localhost:9002") + path
	request, err := http.NewRequest(method, url, bytes.NewReader(sent))
	if err != nil {
		return err
	}
	if u.token != "" {
		request.Header.Set("Authorization", "Bearer "+u.token)
	}
	if idempotencyKey != "" {
		request.Header.Set("Idempotency-Key", idempotencyKey)
	}
	response, err := u.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	received, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode >= 400 {
		rejection := &problem{}
		if err := json.Unmarshal(received, rejection); err != nil {
			return fmt.Errorf("status %d: %s", response.StatusCode, received)
		}
		return rejection
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(received, answer)
}

func (u *user) get(path string, answer any) {
	u.t.Helper()
	if err := u.call(http.MethodGet, path, "", nil, answer); err != nil {
		u.t.Fatalf("GET %s: %v", path, err)
	}
}

func (u *user) post(path string, body object, answer any) {
	u.t.Helper()
	if err := u.call(http.MethodPost, path, "", body, answer); err != nil {
		u.t.Fatalf("POST %s: %v", path, err)
	}
}

func expect[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s is %v, but should be %v", what, got, want)
	}
}
