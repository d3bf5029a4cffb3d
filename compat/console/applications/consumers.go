// Healthy consumers with kafka-go or franz-go. `healthy.ts` describes the arguments.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func kafkaGo(bootstrap, name string, work func()) {
	config := kafka.ReaderConfig{Brokers: []string{bootstrap}, GroupID: name, Topic: name, CommitInterval: time.Second}
	reader := kafka.NewReader(config)
	for {
		must(reader.ReadMessage(context.Background()))
		work()
	}
}

func franzGo(bootstrap, name string, work func()) {
	client := must(kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.ConsumerGroup(name), kgo.ConsumeTopics(name)))
	for {
		// franz-go commits the records of a poll only after the next poll has begun.
		client.PollRecords(context.Background(), 20).EachRecord(func(*kgo.Record) { work() })
	}
}

func main() {
	consume := map[string]func(string, string, func()){"kafka-go": kafkaGo, "franz-go": franzGo}[os.Args[1]]
	for _, one := range os.Args[3:] {
		parts := strings.Split(one, ":")
		go consume(os.Args[2], parts[0], func() {
			time.Sleep(must(time.ParseDuration(parts[1] + "ms")))
			fmt.Println(parts[0])
		})
	}
	select {}
}
