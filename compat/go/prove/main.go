// Bills orders with franz-go. FORM and MISTAKE select one of the programs in compat/prove/README.md.
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const group = "billing"

type order struct {
	ID, Sum           int
	Customer, Product string
}

var (
	form     = cmp.Or(os.Getenv("FORM"), "service")
	folder   = os.Getenv("BLUMFELD_RUN_DIR")
	always   = context.Background()
	running  context.Context
	client   *kgo.Client
	session  *kgo.GroupTransactSession
	queue    = make(chan *order, 1000)
	inMemory = map[string]bool{}
)

func has(mistakes ...string) bool { return slices.Contains(mistakes, os.Getenv("MISTAKE")) }

// check ends the process after an error, so that it is started again.
func check(err error) {
	if err == nil {
		return
	}
	log.Print(err)
	if form == "transactional" && client != nil {
		soon, cancel := context.WithTimeout(always, 2*time.Second)
		_ = client.EndTransaction(soon, kgo.TryAbort)
		cancel()
	}
	if has("stays-alive") {
		<-running.Done()
	}
	os.Exit(1)
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func connect() {
	seeds := kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...)
	options := []kgo.Opt{
		seeds, kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0),
		kgo.FetchMaxWait(250 * time.Millisecond), kgo.MetadataMinAge(250 * time.Millisecond),
	}
	add := func(isWanted bool, more ...kgo.Opt) {
		if isWanted {
			options = append(options, more...)
		}
	}
	add(!has("reads-uncommitted"), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	add(has("starts-at-end"), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()))
	add(has("no-flush"), kgo.ProducerLinger(200*time.Millisecond))
	add(has("acks-one"), kgo.RequiredAcks(kgo.LeaderAck()))
	add(has("acks-one", "not-idempotent"), kgo.DisableIdempotentWrite())
	add(form == "transactional", kgo.TransactionalID("billing-"+rand.Text()))
	if has("assigns-by-hand") {
		client = must(kgo.NewClient(append(options, kgo.ConsumePartitions(partitionsNow(seeds)))...))
		return
	}
	// With an eager balancer, the records of a commit that fails in a rebalance are read again.
	add(true, kgo.ConsumerGroup(group), kgo.ConsumeTopics("orders"), kgo.Balancers(kgo.RangeBalancer()),
		kgo.HeartbeatInterval(500*time.Millisecond))
	if form == "transactional" && !has("offsets-outside") {
		session = must(kgo.NewGroupTransactSession(options...))
		client = session.Client()
		return
	}
	add(has("commits-on-timer"), kgo.AutoCommitInterval(time.Second))
	add(!has("commits-on-timer"), kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())
	client = must(kgo.NewClient(options...))
}

func partitionsNow(seeds kgo.Opt) map[string]map[int32]kgo.Offset {
	admin := must(kadm.NewOptClient(seeds))
	defer admin.Close()
	committed, err := admin.FetchOffsets(always, group)
	if !errors.Is(err, kerr.GroupIDNotFound) {
		check(err)
	}
	offsets := map[int32]kgo.Offset{}
	for partition := range must(admin.ListTopics(always, "orders"))["orders"].Partitions {
		one, _ := committed.Lookup("orders", partition)
		offsets[partition] = kgo.NewOffset().At(max(one.At, 0))
	}
	return map[string]map[int32]kgo.Offset{"orders": offsets}
}

// orderIn returns nil if the record is no order.
func orderIn(record *kgo.Record) *order {
	var one order
	err := json.Unmarshal(record.Value, &one)
	if has("dies-of-bad-record") || has("dies-of-tombstone") && record.Value == nil {
		check(err)
	}
	if err != nil {
		return nil
	}
	return &one
}

func store(one *order) {
	row := fmt.Sprintf("order,%d,%s,%d", one.ID, one.Product, one.Sum)
	if has("counts-twice", "inserts-twice") {
		row += "." + rand.Text()
	}
	if has("total-in-memory") {
		inMemory[row] = true
	} else {
		check(os.WriteFile(filepath.Join(folder, row), nil, 0o644))
	}
}

func totalOf(product string) (total int) {
	names := slices.Collect(maps.Keys(inMemory))
	for _, file := range must(os.ReadDir(folder)) {
		names = append(names, file.Name())
	}
	for _, name := range names {
		if _, sum, isFound := strings.Cut(name, ","+product+","); isFound {
			total += must(strconv.Atoi(strings.Split(sum, ".")[0]))
		}
	}
	return total
}

func insert(one *order) {
	if has("marks-first") {
		mark := filepath.Join(folder, fmt.Sprint("seen-", one.ID))
		if _, err := os.Stat(mark); err == nil {
			return
		}
		check(os.WriteFile(mark, nil, 0o644))
	}
	time.Sleep(30 * time.Millisecond)
	store(one)
}

func write(topic string, key, value []byte) {
	record := &kgo.Record{Topic: topic, Key: key, Value: value}
	if has("not-awaited", "no-flush") {
		client.Produce(always, record, nil)
	} else if err := client.ProduceSync(always, record).FirstErr(); !has("ignores-errors") {
		check(err)
	}
}

func handle(record *kgo.Record) {
	one := orderIn(record)
	switch {
	case one == nil:
		if form != "sink" && record.Value != nil {
			write("dead-orders", record.Key, record.Value)
		}
	case has("commits-on-timer"):
		queue <- one
	case form == "sink":
		insert(one)
	default:
		bill(one)
	}
}

func bill(one *order) {
	invoice := fmt.Appendf(nil, `{"invoice":"I-%d","sum":%d,"written":%d}`, one.ID, one.Sum, time.Now().UnixMilli())
	write("invoices", []byte(one.Customer), invoice)
	if form == "transactional" {
		return
	}
	store(one)
	// Another instance may have written a newer total before this one arrived.
	for written, total := -1, totalOf(one.Product); total != written; written, total = total, totalOf(one.Product) {
		write("totals", []byte(one.Product), fmt.Appendf(nil, `{"total":%d}`, total))
	}
}

func commit(records []*kgo.Record) {
	if len(records) == 0 || has("commits-on-timer") {
		return
	}
	if has("assigns-by-hand") {
		var offsets kadm.Offsets
		for _, record := range records {
			offsets.AddOffset(record.Topic, record.Partition, record.Offset+1, -1)
		}
		check(kadm.NewClient(client).CommitAllOffsets(always, group, offsets))
		return
	}
	// After the rebalance, a member gets the records again.
	err := client.CommitRecords(always, records...)
	if !errors.Is(err, kerr.UnknownMemberID) && !errors.Is(err, kerr.IllegalGeneration) && !errors.Is(err, kerr.RebalanceInProgress) {
		check(err)
	}
}

func transact(batch []*kgo.Record) {
	if session == nil {
		check(client.BeginTransaction())
	} else {
		check(session.Begin())
	}
	for _, record := range batch {
		handle(record)
	}
	if session == nil {
		check(client.EndTransaction(always, kgo.TryCommit))
		commit(batch)
	} else {
		// After a rebalance, the session aborts, and returns to the committed offsets.
		must(session.End(always, kgo.TryCommit))
	}
}

func work(batch []*kgo.Record) {
	if has("commits-first") {
		commit(batch)
	}
	isDropped := has("drops-batch") && slices.ContainsFunc(batch, func(one *kgo.Record) bool { return orderIn(one) == nil })
	done := 0
	for ; done < len(batch) && running.Err() == nil; done++ {
		if !isDropped {
			handle(batch[done])
		}
	}
	if has("leaves-batch") {
		commit(batch)
	} else if !has("commits-first") {
		commit(batch[:done])
	}
}

func main() {
	var stop context.CancelFunc
	running, stop = signal.NotifyContext(always, syscall.SIGTERM)
	defer stop()
	connect()
	go func() {
		for one := range queue {
			insert(one)
		}
	}()
	for running.Err() == nil {
		fetches := client.PollFetches(running)
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		if batch := fetches.Records(); form != "transactional" {
			work(batch)
		} else if len(batch) > 0 {
			transact(batch)
		}
		client.AllowRebalance()
	}
	if !has("no-flush") {
		check(client.Flush(always))
	}
	client.LeaveGroup()
}
