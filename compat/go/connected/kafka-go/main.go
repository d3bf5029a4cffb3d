// segmentio/kafka-go, with one Reader or Writer for all tests.
package main

import (
	"context"
	"log"
	"time"

	"blumfeld/compat/connected/application"

	"github.com/segmentio/kafka-go"
)

var ctx = context.Background()

func consume() {
	config := kafka.ReaderConfig{
		Brokers:     []string{application.Bootstrap},
		GroupID:     "billing",
		Topic:       "orders",
		Dialer:      &kafka.Dialer{ClientID: "application"},
		ErrorLogger: log.Default(),
	}
	if application.StartsAtEnd() {
		config.StartOffset = kafka.LastOffset
	}
	reader := kafka.NewReader(config)
	application.Consume(func() error {
		message, err := reader.ReadMessage(ctx)
		if err == nil {
			application.Received(message.Value)
		}
		return err
	})
}

func produce() {
	writer := &kafka.Writer{
		Addr:         kafka.TCP(application.Bootstrap),
		Topic:        "orders",
		Balancer:     &kafka.Hash{},
		RequiredAcks: kafka.RequireAll,
		BatchTimeout: 10 * time.Millisecond,
		Transport:    &kafka.Transport{ClientID: "application"},
	}
	application.Serve(func(key []byte, values [][]byte) error {
		var messages []kafka.Message
		for _, value := range values {
			messages = append(messages, kafka.Message{Key: key, Value: value})
		}
		return writer.WriteMessages(ctx, messages...)
	})
}

func main() {
	if application.IsConsumer() {
		consume()
	} else {
		produce()
	}
}
