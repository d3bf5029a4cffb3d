// Sarama, with one consumer group or producer for all tests.
package main

import (
	"context"
	"errors"
	"log"
	"os"

	"blumfeld/compat/connected/application"

	"github.com/IBM/sarama"
)

var brokers = []string{application.Bootstrap}

type handler struct{}

func (handler) Setup(sarama.ConsumerGroupSession) error { return nil }

func (handler) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (handler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case message, isOpen := <-claim.Messages():
			if !isOpen {
				return nil
			}
			application.Received(message.Value)
			session.MarkMessage(message, "")
		case <-session.Context().Done():
			return nil
		}
	}
}

func consume(config *sarama.Config) {
	if !application.StartsAtEnd() {
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
	}
	group := application.Must(sarama.NewConsumerGroup(brokers, "billing", config))
	application.Consume(func() error { return group.Consume(context.Background(), []string{"orders"}, handler{}) })
}

func send(producer sarama.SyncProducer, key []byte, values [][]byte) error {
	var messages []*sarama.ProducerMessage
	for _, value := range values {
		messages = append(messages, &sarama.ProducerMessage{Topic: "orders", Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value)})
	}
	err := producer.SendMessages(messages)
	// The text of the list contains only its length.
	if failed, isList := errors.AsType[sarama.ProducerErrors](err); isList {
		return failed[0]
	}
	return err
}

func produce(config *sarama.Config) {
	producer := application.Must(sarama.NewSyncProducer(brokers, config))
	application.Serve(func(key []byte, values [][]byte) error { return send(producer, key, values) })
}

func produceInTransactions(config *sarama.Config) {
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Transaction.ID = "payments"
	config.Net.MaxOpenRequests = 1
	producer := application.Must(sarama.NewSyncProducer(brokers, config))
	application.Serve(func(key []byte, values [][]byte) error {
		if err := producer.BeginTxn(); err != nil {
			return err
		}
		if err := send(producer, key, values); err != nil {
			return errors.Join(err, producer.AbortTxn())
		}
		return producer.CommitTxn()
	})
}

func main() {
	sarama.Logger = log.New(os.Stderr, "", log.Lmicroseconds)
	config := sarama.NewConfig()
	config.ClientID = "application"
	config.Producer.Return.Successes = true
	switch {
	case application.IsConsumer():
		consume(config)
	case application.Role == "transactional":
		produceInTransactions(config)
	default:
		produce(config)
	}
}
