// Package history is shared by the Go programs of compat/failover. It controls when they write and stop, and prints their events.
package history

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	Keys     = 24
	Interval = 20 * time.Millisecond
	// CommitEvery is the commit interval of consumers.
	CommitEvery = 250 * time.Millisecond
)

var (
	Brokers = strings.Split(os.Getenv("BOOTSTRAP"), ",")
	Topic   = os.Getenv("TOPIC")
	Group   = os.Getenv("GROUP")
	output  sync.Mutex
)

// InFlight is the maximum number of pending requests of the producer.
func InFlight() int {
	inFlight, err := strconv.Atoi(os.Getenv("IN_FLIGHT"))
	if err != nil {
		panic(err)
	}
	return inFlight
}

func say(line map[string]any) {
	text, err := json.Marshal(line)
	if err != nil {
		panic(err)
	}
	output.Lock()
	defer output.Unlock()
	fmt.Println(string(text))
}

func now() int64 { return time.Now().UnixMilli() }

// Written prints the outcome of a write.
func Written(key, value string, sent time.Time, partition int32, offset int64, err error) {
	line := map[string]any{"op": "write", "key": key, "value": value, "sentMs": sent.UnixMilli(), "ms": now()}
	if err != nil {
		line["error"] = err.Error()
	} else {
		line["partition"], line["offset"] = partition, offset
	}
	say(line)
}

func Read(key, value []byte, partition int32, offset int64) {
	say(map[string]any{"op": "read", "key": string(key), "value": string(value), "partition": partition, "offset": offset, "ms": now()})
}

// Committed prints the next offset of each partition.
func Committed(offsets map[int32]int64, err error) {
	line := map[string]any{"op": "commit", "offsets": offsets, "ms": now()}
	if err != nil {
		line["error"] = err.Error()
	}
	say(line)
}

// Transaction prints the outcome of a transaction.
func Transaction(first, count int, commits bool, err error) {
	line := map[string]any{"op": "transaction", "first": first, "count": count, "commits": commits, "ms": now()}
	if err != nil {
		line["error"] = err.Error()
	}
	say(line)
}

// Failed prints an error that concerns no single record or commit.
func Failed(by string, err error) {
	say(map[string]any{"op": "error", "by": by, "error": err.Error(), "ms": now()})
}

func ended(role string) { say(map[string]any{"op": "end", "by": role, "ms": now()}) }

// Numbers counts at a fixed rate, and catches up after a pause.
func Numbers(ctx context.Context) <-chan int {
	numbers := make(chan int)
	go func() {
		defer close(numbers)
		begun := time.Now()
		for n := 0; ; n++ {
			select {
			case <-ctx.Done():
				return
			case <-time.After(time.Until(begun.Add(time.Duration(n) * Interval))):
			}
			select {
			case <-ctx.Done():
				return
			case numbers <- n:
			}
		}
	}()
	return numbers
}

func Record(n int) (key, value string) { return fmt.Sprintf("key-%d", n%Keys), fmt.Sprint(n) }

// Roles has the function of each role that a program supports.
type Roles map[string]func(ctx context.Context)

// Run runs the roles from the command line. A line on standard input stops the producer, and the end of the input stops the
// program.
func Run(supported Roles) {
	reading, stopAll := context.WithCancel(context.Background())
	writing, stopWriting := context.WithCancel(reading)
	go func() {
		for input := bufio.NewScanner(os.Stdin); input.Scan(); {
			stopWriting()
		}
		stopAll()
	}()
	var roles sync.WaitGroup
	for _, role := range os.Args[1:] {
		play, found := supported[role]
		if !found {
			panic("this program has no role " + role)
		}
		ctx, by := writing, "writer"
		if role == "read" {
			ctx, by = reading, "reader"
		}
		roles.Go(func() {
			play(ctx)
			ended(by)
		})
	}
	roles.Wait()
}
