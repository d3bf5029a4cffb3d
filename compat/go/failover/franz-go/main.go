// franz-go with defaults: idempotent, with acks=all.
package main

import (
	"context"
	"errors"
	"time"

	"blumfeld/compat/failover/history"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	transactionRecords = 24
	abortEvery         = 4
)

func client(options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(history.Brokers...))...)
	if err != nil {
		panic(err)
	}
	return client
}

func send(producer *kgo.Client, n int, done func(*kgo.Record, error)) {
	key, value := history.Record(n)
	sent := time.Now()
	producer.Produce(context.Background(), &kgo.Record{Key: []byte(key), Value: []byte(value)}, func(record *kgo.Record, err error) {
		history.Written(key, value, sent, record.Partition, record.Offset, err)
		done(record, err)
	})
}

func write(ctx context.Context) {
	producer := client(kgo.DefaultProduceTopic(history.Topic))
	defer producer.Close()
	for n := range history.Numbers(ctx) {
		send(producer, n, func(*kgo.Record, error) {})
		// An idempotent producer has up to five requests in flight, regardless of its options.
		if history.InFlight() == 1 {
			producer.Flush(context.Background())
		}
	}
	if err := producer.Flush(context.Background()); err != nil {
		history.Failed("writer", err)
	}
}

func transaction(producer *kgo.Client, number int) (err error) {
	first, commits := number*transactionRecords, false
	defer func() { history.Transaction(first, transactionRecords, commits, err) }()
	if err := producer.BeginTransaction(); err != nil {
		return err
	}
	var sends kgo.FirstErrPromise
	for n := range transactionRecords {
		send(producer, first+n, sends.Promise())
		time.Sleep(history.Interval)
	}
	if err := errors.Join(producer.Flush(context.Background()), sends.Err()); err != nil {
		return err
	}
	commits = (number+1)%abortEvery != 0
	return producer.EndTransaction(context.Background(), kgo.TransactionEndTry(commits))
}

func transact(ctx context.Context) {
	options := []kgo.Opt{kgo.DefaultProduceTopic(history.Topic), kgo.TransactionalID(history.Topic)}
	producer := client(options...)
	for number := 0; ; number++ {
		if transaction(producer, number) != nil {
			producer.Close()
			// A refused connection fails at once.
			time.Sleep(transactionRecords * history.Interval)
			producer = client(options...)
		} else if ctx.Err() != nil {
			producer.Close()
			return
		}
	}
}

func read(ctx context.Context) {
	consumer := client(kgo.ConsumerGroup(history.Group), kgo.ConsumeTopics(history.Topic), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())
	defer consumer.Close()
	latest := map[int32]*kgo.Record{}
	commit := func() {
		offsets := map[int32]int64{}
		var records []*kgo.Record
		for partition, record := range latest {
			offsets[partition] = record.Offset + 1
			records = append(records, record)
		}
		history.Committed(offsets, consumer.CommitRecords(context.Background(), records...))
		clear(latest)
	}
	committed := time.Now()
	for ctx.Err() == nil {
		fetches := consumer.PollFetches(ctx)
		for _, one := range fetches.Errors() {
			if !errors.Is(one.Err, context.Canceled) {
				history.Failed("reader", one.Err)
			}
		}
		for record := range fetches.RecordsAll() {
			history.Read(record.Key, record.Value, record.Partition, record.Offset)
			latest[record.Partition] = record
		}
		if len(latest) > 0 && (time.Since(committed) > history.CommitEvery || ctx.Err() != nil) {
			commit()
			committed = time.Now()
		}
		consumer.AllowRebalance()
	}
	if len(latest) > 0 {
		commit()
	}
}

func main() { history.Run(history.Roles{"write": write, "transact": transact, "read": read}) }
