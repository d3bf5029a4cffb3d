// Package application is what the Go programs of the table in compat/testing have in common: the arguments, the serializer, and the
// lines of the driver.
package application

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/hamba/avro/v2"
	"github.com/twmb/franz-go/pkg/sr"
)

const schema = `{"type":"record","name":"Order","fields":[{"name":"id","type":"string"}]}`

type order struct {
	ID string `avro:"id"`
}

var (
	Role      = os.Args[1]
	Bootstrap = os.Args[2]
	registry  = os.Args[3]
)

func IsConsumer() bool { return strings.Contains(Role, "-") }

func StartsAtEnd() bool { return strings.HasSuffix(Role, "-latest") }

func Report(err error) { fmt.Println("error", strings.ReplaceAll(err.Error(), "\n", " ")) }

func Received(value []byte) { fmt.Println("record", string(value)) }

// Must ends the program if a client cannot be made.
func Must[T any](made T, err error) T {
	if err != nil {
		Report(err)
		os.Exit(1)
	}
	return made
}

// serializer registers the schema once, and keeps its id. Only franz-go has a client for the registry, which suits all three.
func serializer() func(string) []byte {
	if Role != "schemas" {
		return func(value string) []byte { return []byte(value) }
	}
	// The default of five seconds is too short on a busy machine.
	client := Must(sr.NewClient(sr.URLs(registry), sr.HTTPClient(&http.Client{Timeout: time.Minute})))
	registered := Must(client.CreateSchema(context.Background(), "orders-value", sr.Schema{Schema: schema}))
	parsed := avro.MustParse(schema)
	var serde sr.Serde
	serde.Register(registered.ID, order{}, sr.EncodeFn(func(value any) ([]byte, error) { return avro.Marshal(parsed, value) }))
	return func(value string) []byte { return serde.MustEncode(order{value}) }
}

// Serve answers each line `send KEY VALUE ...`, until the end of the input.
func Serve(send func(key []byte, values [][]byte) error) {
	serialize := serializer()
	fmt.Println("ready")
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		words := strings.Fields(input.Text())
		var values [][]byte
		for _, word := range words[2:] {
			values = append(values, serialize(word))
		}
		if err := send([]byte(words[1]), values); err != nil {
			Report(err)
		} else {
			fmt.Println("sent")
		}
	}
}

// Consume calls poll again and again, until it fails or the input ends.
func Consume(poll func() error) {
	go func() {
		for {
			if err := poll(); err != nil {
				Report(err)
				return
			}
		}
	}()
	Serve(func([]byte, [][]byte) error { return errors.New("this role sends nothing") })
}
