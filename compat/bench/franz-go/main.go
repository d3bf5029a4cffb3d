// The franz-go loads of the benchmark: `load ADDRESS KIND [flags]` runs one and prints its figures as one line of JSON.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

type options struct {
	address, topic, acks, codec, brokers     string
	folder, configs                          string
	size, records, partitions, clients, pace int
	topics, keys, per, replicas, pid         int
	seconds, warm                            time.Duration
	keeps                                    bool
}

type figures map[string]float64

var background = context.Background()

func main() {
	var o options
	set := flag.NewFlagSet("load", flag.ExitOnError)
	set.StringVar(&o.topic, "topic", "load", "")
	set.StringVar(&o.acks, "acks", "all", "1 or all")
	set.StringVar(&o.codec, "codec", "none", "none or lz4")
	set.IntVar(&o.size, "size", 1024, "bytes of a record")
	set.IntVar(&o.records, "records", 1000, "")
	set.IntVar(&o.partitions, "partitions", 1, "of each topic")
	set.IntVar(&o.topics, "topics", 100, "")
	set.IntVar(&o.clients, "clients", 64, "")
	set.IntVar(&o.pace, "pace", 20000, "records a second")
	set.IntVar(&o.keys, "keys", 1000, "different keys")
	set.IntVar(&o.replicas, "replicas", 1, "of each partition")
	set.StringVar(&o.brokers, "brokers", "", "ids of those that have a replica, the leader first")
	set.StringVar(&o.folder, "folder", "", "the data directory, or the folder of a partition")
	set.StringVar(&o.configs, "configs", "", "of a new topic, as name=value,name=value")
	set.IntVar(&o.per, "per", 10, "records of a transaction")
	set.IntVar(&o.pid, "pid", 0, "of the broker")
	set.BoolVar(&o.keeps, "keeps", false, "whether the bare broker has what it was given for readers")
	seconds := set.Float64("seconds", 3, "")
	o.address = os.Args[1]
	must(set.Parse(os.Args[3:]))
	o.seconds = time.Duration(*seconds * float64(time.Second))
	o.warm = min(time.Second, o.seconds)
	kinds := map[string]func(options) figures{
		"create": create, "delete": remove, "fill": fill, "produce": produce, "consume": consume,
		"roundtrip": roundTrip, "single": single, "tail": tail, "many": many,
		"spread": spread, "keyed": keyed, "compact": compact, "past": past,
		"evict": evict, "cache": cache, "createMany": createMany, "deleteMany": deleteMany,
		"createUnused": createUnused, "produceToAll": produceToAll, "fetchOfAll": fetchOfAll,
		"light": light, "large": large, "expanding": expanding, "offsetsByTime": offsetsByTime, "administer": administer,
		"memory": memory, "idempotence": idempotence, "transactions": transactions, "isolation": isolation,
		"bare": bare, "paced": paced, "failover": failover, "assigned": assigned, "assign": assign, "insync": inSync, "group": group,
	}
	out, err := json.Marshal(kinds[os.Args[2]](o))
	must(err)
	fmt.Println(string(out))
}

func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func connect(o options, more ...kgo.Opt) *kgo.Client {
	codec := kgo.NoCompression()
	if o.codec == "lz4" {
		codec = kgo.Lz4Compression()
	}
	all := []kgo.Opt{kgo.SeedBrokers(strings.Split(o.address, ",")...), kgo.ProducerBatchCompression(codec), kgo.RecordDeliveryTimeout(100 * time.Second)}
	if o.acks == "1" {
		all = append(all, kgo.RequiredAcks(kgo.LeaderAck()), kgo.DisableIdempotentWrite())
	}
	client, err := kgo.NewClient(append(all, more...)...)
	must(err)
	return client
}

// value has letters with some repetition, which lz4 compresses to about a half.
func value(size int) []byte {
	out := make([]byte, 0, size+16)
	for len(out) < size {
		out = append(out, fmt.Sprintf("field%02d=%d&", rand.Intn(20), rand.Intn(1000))...)
	}
	return out[:size]
}

func create(o options) figures {
	client := connect(o)
	defer client.Close()
	configs := map[string]*string{}
	for config := range strings.SplitSeq(o.configs, ",") {
		if name, text, isSet := strings.Cut(config, "="); isSet {
			configs[name] = &text
		}
	}
	made, err := kadm.NewClient(client).CreateTopic(background, int32(o.partitions), int16(o.replicas), configs, o.topic)
	must(err)
	must(made.Err)
	return figures{}
}

func remove(o options) figures {
	client := connect(o)
	defer client.Close()
	_, err := kadm.NewClient(client).DeleteTopics(background, strings.Split(o.topic, ",")...)
	must(err)
	return figures{}
}

// counter counts acknowledged records. A failed record ends the load.
type counter struct {
	sync.Mutex
	n int
}

func (c *counter) acknowledged(_ *kgo.Record, err error) {
	must(err)
	c.Lock()
	c.n++
	c.Unlock()
}

func (c *counter) now() int {
	c.Lock()
	defer c.Unlock()
	return c.n
}

// fill writes a number of records in batches of the size that Java's producer uses by default.
func fill(o options) figures {
	client := connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerBatchMaxBytes(16<<10), kgo.ProducerLinger(5*time.Millisecond))
	defer client.Close()
	var done counter
	v := value(o.size)
	for range o.records {
		client.Produce(background, kgo.SliceRecord(v), done.acknowledged)
	}
	must(client.Flush(background))
	return figures{"records": float64(done.now())}
}

// produce writes at the maximum rate, and counts after the warm-up.
func produce(o options) figures {
	client := connect(o, kgo.DefaultProduceTopic(o.topic))
	defer client.Close()
	var done counter
	v := value(o.size)
	begin := time.Now()
	warm, end := begin.Add(o.warm), begin.Add(o.warm+o.seconds)
	counted, from := 0, time.Time{}
	for now := begin; now.Before(end); now = time.Now() {
		for range 64 {
			client.Produce(background, kgo.SliceRecord(v), done.acknowledged)
		}
		if from.IsZero() && now.After(warm) {
			counted, from = done.now(), now
		}
	}
	rate := float64(done.now()-counted) / time.Since(from).Seconds()
	must(client.Flush(background))
	return figures{"rate": rate, "records": float64(done.now())}
}

// consume reads a topic once from its start.
func consume(o options) figures {
	begin := time.Now()
	client := connect(o, kgo.ConsumeTopics(o.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer client.Close()
	n := 0
	for n < o.records {
		fetches := client.PollFetches(background)
		must(fetches.Err())
		n += fetches.NumRecords()
	}
	return figures{"rate": float64(n) / time.Since(begin).Seconds(), "records": float64(n)}
}

func quantiles(latencies []time.Duration, into figures) figures {
	if len(latencies) == 0 {
		must(errors.New("no request was answered after the warm-up"))
	}
	slices.Sort(latencies)
	at := func(q float64) float64 {
		return float64(latencies[int(q*float64(len(latencies)-1))].Microseconds()) / 1000
	}
	into["p50"], into["p99"] = at(0.5), at(0.99)
	return into
}

// roundTrip repeatedly sends a record and waits until another client has read it.
func roundTrip(o options) figures {
	writer := connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerLinger(0))
	reader := connect(o, kgo.ConsumeTopics(o.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer writer.Close()
	defer reader.Close()
	v := value(o.size)
	var latencies []time.Duration
	sent := uint64(0)
	for begin := time.Now(); time.Since(begin) < o.seconds || len(latencies) == 0; sent++ {
		binary.BigEndian.PutUint64(v, sent)
		start := time.Now()
		writer.Produce(background, kgo.SliceRecord(v), func(_ *kgo.Record, err error) { must(err) })
		for seen := false; !seen; {
			fetches := reader.PollFetches(background)
			must(fetches.Err())
			fetches.EachRecord(func(r *kgo.Record) { seen = seen || binary.BigEndian.Uint64(r.Value) == sent })
		}
		if sent > 100 {
			latencies = append(latencies, time.Since(start))
		}
	}
	return quantiles(latencies, figures{"records": float64(sent)})
}

// single runs many clients, each of which sends one record per request and waits for the response.
func single(o options) figures {
	v := value(o.size)
	clients := make([]*kgo.Client, o.clients)
	for i := range clients {
		clients[i] = connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerLinger(0))
		must(clients[i].ProduceSync(background, kgo.SliceRecord(v)).FirstErr())
	}
	latencies := make([][]time.Duration, o.clients)
	warm := time.Now().Add(o.warm)
	end := warm.Add(o.seconds)
	var all sync.WaitGroup
	var requests counter
	for i, client := range clients {
		all.Add(1)
		go func() {
			defer all.Done()
			for start := time.Now(); start.Before(end); start = time.Now() {
				err := client.ProduceSync(background, kgo.SliceRecord(v)).FirstErr()
				requests.acknowledged(nil, err)
				if start.After(warm) {
					latencies[i] = append(latencies[i], time.Since(start))
				}
			}
		}()
	}
	all.Wait()
	counted := slices.Concat(latencies...)
	return quantiles(counted, figures{"rate": float64(len(counted)) / o.seconds.Seconds(), "records": float64(requests.now() + o.clients)})
}

// tail writes at a fixed rate and reads at the end of the log, and measures the time from sending to reading.
func tail(o options) figures {
	writer := connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerLinger(0))
	reader := connect(o, kgo.ConsumeTopics(o.topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	defer writer.Close()
	defer reader.Close()
	begin := time.Now()
	warm, end := begin.Add(o.warm), begin.Add(o.warm+o.seconds)
	sent := make(chan int, 1)
	like := value(o.size)
	go func() {
		n := 0
		for now := begin; now.Before(end); now = time.Now() {
			for ; float64(n) < now.Sub(begin).Seconds()*float64(o.pace); n++ {
				v := slices.Clone(like)
				binary.BigEndian.PutUint64(v, uint64(time.Since(begin)))
				writer.Produce(background, kgo.SliceRecord(v), func(_ *kgo.Record, err error) { must(err) })
			}
			time.Sleep(time.Millisecond)
		}
		sent <- n
	}()
	var latencies []time.Duration
	read, total := 0, -1
	for total < 0 || read < total {
		// All records may have been read before their number is known.
		limit, cancel := context.WithTimeout(background, 100*time.Millisecond)
		fetches := reader.PollFetches(limit)
		cancel()
		if !errors.Is(fetches.Err0(), context.DeadlineExceeded) {
			must(fetches.Err())
		}
		now := time.Since(begin)
		fetches.EachRecord(func(r *kgo.Record) {
			read++
			if at := time.Duration(binary.BigEndian.Uint64(r.Value)); begin.Add(at).After(warm) {
				latencies = append(latencies, now-at)
			}
		})
		select {
		case total = <-sent:
		default:
		}
	}
	return quantiles(latencies, figures{"records": float64(read)})
}

// many writes in turn to all partitions that createMany has created.
func many(o options) figures {
	client := connect(o, kgo.RecordPartitioner(kgo.RoundRobinPartitioner()), kgo.MaxBufferedRecords(50000))
	defer client.Close()
	names, v := topicNames(o), value(o.size)
	var done counter
	warm := time.Now().Add(2 * o.warm)
	end := warm.Add(o.seconds)
	counted, from := 0, time.Time{}
	for i := 0; ; i++ {
		now := time.Now()
		if from.IsZero() && now.After(warm) {
			counted, from = done.now(), now
		}
		if now.After(end) {
			break
		}
		client.Produce(background, &kgo.Record{Topic: names[i%len(names)], Value: v}, done.acknowledged)
	}
	must(client.Flush(background))
	return figures{"rate": float64(done.now()-counted) / time.Since(from).Seconds(), "records": float64(done.now())}
}
