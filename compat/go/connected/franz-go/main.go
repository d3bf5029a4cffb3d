// franz-go, with one client for all tests.
package main

import (
	"context"
	"errors"
	"os"
	"strings"

	"blumfeld/compat/connected/application"

	"github.com/twmb/franz-go/pkg/kgo"
)

var ctx = context.Background()

func connect(options ...kgo.Opt) *kgo.Client {
	logger := kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil)
	options = append(options, kgo.SeedBrokers(application.Bootstrap), kgo.ClientID("application"), kgo.WithLogger(logger))
	return application.Must(kgo.NewClient(options...))
}

func consume() {
	options := []kgo.Opt{kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders")}
	if application.StartsAtEnd() {
		options = append(options, kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	}
	if strings.HasPrefix(application.Role, "consumer-") {
		options = append(options, kgo.ServerSideBalancer())
	}
	client := connect(options...)
	application.Consume(func() error {
		fetches := client.PollFetches(ctx)
		fetches.EachRecord(func(record *kgo.Record) { application.Received(record.Value) })
		for _, failed := range fetches.Errors() {
			// This error tells the application that it has lost its membership. The client joins again by itself.
			if _, isNotice := errors.AsType[*kgo.ErrGroupSession](failed.Err); !isNotice {
				return failed.Err
			}
		}
		return nil
	})
}

func send(client *kgo.Client, key []byte, values [][]byte) error {
	var records []*kgo.Record
	for _, value := range values {
		records = append(records, &kgo.Record{Topic: "orders", Key: key, Value: value})
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

func produce() {
	client := connect()
	application.Serve(func(key []byte, values [][]byte) error { return send(client, key, values) })
}

func produceInTransactions() {
	client := connect(kgo.TransactionalID("payments"))
	application.Serve(func(key []byte, values [][]byte) error {
		if err := client.BeginTransaction(); err != nil {
			return err
		}
		if err := send(client, key, values); err != nil {
			return errors.Join(err, client.EndTransaction(ctx, kgo.TryAbort))
		}
		return client.EndTransaction(ctx, kgo.TryCommit)
	})
}

func main() {
	switch {
	case application.IsConsumer():
		consume()
	case application.Role == "transactional":
		produceInTransactions()
	default:
		produce()
	}
}
