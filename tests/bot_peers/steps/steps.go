// Package steps has what both Go clients need to report their progress to the test.
package steps

import (
	"fmt"
	"log"
	"time"

	"github.com/shopspring/decimal"
)

// Timeout limits the wait for one event of a stream.
const Timeout = 60 * time.Second

// Check ends the program if a call of the SDK has failed.
func Check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

// Must returns the result of a call of the SDK, or ends the program if the call has failed.
func Must[T any](result T, err error) T {
	Check(err)
	return result
}

// Number removes the trailing zeros of a decimal number.
func Number(text string) string {
	return Must(decimal.NewFromString(text)).String()
}

// Next returns the next event that is wanted, and discards the events before it.
func Next[T any](events <-chan T, isWanted func(T) bool) T {
	deadline := time.After(Timeout)
	for {
		select {
		case event := <-events:
			if isWanted(event) {
				return event
			}
		case <-deadline:
			var missing T
			panic(fmt.Sprintf("the expected %T did not arrive", missing))
		}
	}
}

// Any accepts every event.
func Any[T any](T) bool {
	return true
}

// Probe calls cause until a stream delivers an event. Neither SDK reports that the venue has
// confirmed a subscription to order events.
func Probe[T any](events <-chan T, cause func(clientOrderID string)) {
	deadline := time.Now().Add(Timeout)
	for attempt := 0; time.Now().Before(deadline); attempt++ {
		cause(fmt.Sprint("probe-", attempt))
		select {
		case <-events:
			return
		case <-time.After(500 * time.Millisecond):
		}
	}
	panic("the stream delivers no order events")
}
