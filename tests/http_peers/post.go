// Posts a body to a URL with a length, in chunks and with Expect, and prints each response.
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
)

func main() {
	for _, way := range []string{"length", "chunks", "expect"} {
		request := must(http.NewRequest("POST", os.Args[1], strings.NewReader(os.Args[2])))
		switch way {
		case "chunks":
			request.ContentLength = -1
		case "expect":
			request.Header.Set("Expect", "100-continue")
		}
		response := must(http.DefaultClient.Do(request))
		fmt.Println(string(must(io.ReadAll(response.Body))))
		response.Body.Close()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
