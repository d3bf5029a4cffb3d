// Sarama, idempotent.
package main

import (
	"context"
	"errors"
	"sync"
	"time"

	"blumfeld/compat/failover/history"

	"github.com/IBM/sarama"
)

// The default delivery.timeout.ms of the Java client.
const patience = 2 * time.Minute

type sent struct {
	key, value string
	at         time.Time
}

func write(ctx context.Context) {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	config.Producer.Return.Successes = true
	// By default, Sarama gives up on a record after three retries, which a failover on a busy machine outlasts.
	config.Producer.Retry.Max = int(patience / config.Producer.Retry.Backoff)
	config.Metadata.Retry.Max = int(patience / config.Metadata.Retry.Backoff)
	producer, err := sarama.NewAsyncProducer(history.Brokers, config)
	if err != nil {
		panic(err)
	}
	var answers sync.WaitGroup
	answers.Go(func() {
		for message := range producer.Successes() {
			one := message.Metadata.(sent)
			history.Written(one.key, one.value, one.at, message.Partition, message.Offset, nil)
		}
	})
	answers.Go(func() {
		for failure := range producer.Errors() {
			one := failure.Msg.Metadata.(sent)
			history.Written(one.key, one.value, one.at, 0, 0, failure.Err)
		}
	})
	for n := range history.Numbers(ctx) {
		key, value := history.Record(n)
		producer.Input() <- &sarama.ProducerMessage{
			Topic: history.Topic, Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value), Metadata: sent{key, value, time.Now()},
		}
	}
	producer.AsyncClose()
	answers.Wait()
}

// A separate goroutine reads each partition of a session. Sarama commits marked offsets once a second, without reporting it.
type reader struct{}

func (reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (reader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case message, open := <-claim.Messages():
			if !open {
				return nil
			}
			history.Read(message.Key, message.Value, message.Partition, message.Offset)
			session.MarkMessage(message, "")
		case <-session.Context().Done():
			return nil
		}
	}
}

func read(ctx context.Context) {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Return.Errors = true
	group, err := sarama.NewConsumerGroup(history.Brokers, history.Group, config)
	if err != nil {
		panic(err)
	}
	var failures sync.WaitGroup
	failures.Go(func() {
		for err := range group.Errors() {
			history.Failed("reader", err)
		}
	})
	for ctx.Err() == nil {
		if err := group.Consume(ctx, []string{history.Topic}, reader{}); err != nil && !errors.Is(err, context.Canceled) {
			history.Failed("reader", err)
			time.Sleep(100 * time.Millisecond)
		}
	}
	if err := group.Close(); err != nil {
		history.Failed("reader", err)
	}
	failures.Wait()
}

func main() { history.Run(history.Roles{"write": write, "read": read}) }
