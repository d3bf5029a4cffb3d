package main

import (
	"bufio"
	"fmt"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

type wait struct {
	end    time.Time
	length time.Duration
	// cpu is the CPU time of the broker's main thread during the wait.
	cpu time.Duration
}

// mainThreadCPU returns the CPU time that the first thread of the process has used.
func mainThreadCPU(pid int) (cpu time.Duration) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/schedstat", pid, pid))
	must(err)
	_, err = fmt.Sscan(string(text), &cpu)
	must(err)
	return cpu
}

// light writes a small record, waits for the acknowledgement, sleeps for a millisecond, and so on. It prints `ready` after a
// warm-up without sleep. Each input line is a time in milliseconds since 1970. The output line has the longest wait since then and
// the most CPU time of the broker's main thread during a wait, in milliseconds. Both include the request that was pending.
func light(o options) figures {
	client := connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerLinger(0))
	defer client.Close()
	v := value(100)
	send := func() wait {
		cpu := mainThreadCPU(o.pid)
		begin := time.Now()
		must(client.ProduceSync(background, kgo.SliceRecord(v)).FirstErr())
		return wait{time.Now(), time.Since(begin), mainThreadCPU(o.pid) - cpu}
	}
	for begin := send().end; time.Since(begin) < o.seconds; {
		send()
	}
	questions := make(chan string, 1)
	go func() {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			questions <- lines.Text()
		}
		close(questions)
	}()
	fmt.Println("ready")
	for waits := []wait{}; ; time.Sleep(time.Millisecond) {
		waits = append(waits, send())
		select {
		case line, isOpen := <-questions:
			if !isOpen {
				return figures{}
			}
			from, err := strconv.ParseInt(line, 10, 64)
			must(err)
			var longest, cpu time.Duration
			for _, one := range waits {
				if one.end.UnixMilli() >= from {
					longest, cpu = max(longest, one.length), max(cpu, one.cpu)
				}
			}
			fmt.Println(float64(longest.Microseconds())/1000, float64(cpu.Microseconds())/1000)
			waits = waits[:0]
		default:
		}
	}
}

// document returns a JSON object of about this size.
func document(id, size int) []byte {
	out := fmt.Appendf(nil, `{"id":%d,"items":[`, id)
	for len(out) < size {
		out = fmt.Appendf(out, `{"name":"item-%d","price":%d},`, rand.Intn(100_000), rand.Intn(1000))
	}
	return append(out, "{}]}"...)
}

// large writes uncompressed JSON records, each in a request of its own.
func large(o options) figures {
	client, _ := administrator(o)
	defer client.Close()
	var batches [][]byte
	for id := range o.records {
		batches = append(batches, batchOf(false, document(id, o.size)))
	}
	begin := time.Now()
	for _, batch := range batches {
		writeToEach(client, []string{o.topic}, 1, batch)
	}
	return since(begin)
}

// expanding writes one zstd batch of equal records.
func expanding(o options) figures {
	client, _ := administrator(o)
	defer client.Close()
	batch := batchOf(true, slices.Repeat([][]byte{value(o.size)}, o.records)...)
	begin := time.Now()
	writeToEach(client, []string{o.topic}, 1, batch)
	return since(begin)
}

func mustCover(o options, request string, partitions int) {
	if partitions != o.topics*o.partitions {
		must(fmt.Errorf("%s has succeeded for %d of %d partitions", request, partitions, o.topics*o.partitions))
	}
}

// produceToAll writes one record to each partition of all topics, in a single request.
func produceToAll(o options) figures {
	client, _ := administrator(o)
	defer client.Close()
	begin := time.Now()
	writeToEach(client, topicNames(o), o.partitions, batchOf(false, value(100)))
	return since(begin)
}

// fetchOfAll reads the first batch of each partition of all topics, in a single request.
func fetchOfAll(o options) figures {
	client, _ := administrator(o)
	defer client.Close()
	request := kmsg.NewPtrFetchRequest()
	batchBytes := len(batchOf(false, value(100)))
	for _, name := range topicNames(o) {
		topic := kmsg.FetchRequestTopic{Topic: name}
		for i := range int32(o.partitions) {
			partition := kmsg.NewFetchRequestTopicPartition()
			partition.Partition, partition.PartitionMaxBytes = i, int32(batchBytes)
			topic.Partitions = append(topic.Partitions, partition)
		}
		request.Topics = append(request.Topics, topic)
	}
	begin := time.Now()
	response, err := request.RequestWith(background, client.SeedBrokers()[0])
	must(err)
	found := 0
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if len(p.RecordBatches) >= batchBytes {
				found++
			}
		}
	}
	mustCover(o, "Fetch", found)
	return since(begin)
}

// offsetsByTime finds the record that createMany has written to each partition.
func offsetsByTime(o options) figures {
	client, admin := administrator(o)
	defer client.Close()
	begin := time.Now()
	offsets, err := admin.ListOffsetsAfterMilli(background, begin.Add(-time.Hour).UnixMilli(), topicNames(o)...)
	must(err)
	must(offsets.Error())
	found := 0
	offsets.Each(func(one kadm.ListedOffset) {
		if one.Offset == 0 && one.Timestamp > 0 {
			found++
		}
	})
	mustCover(o, "ListOffsets", found)
	return since(begin)
}

// administer sends Metadata, DescribeConfigs, DescribeLogDirs, DescribeProducers and IncrementalAlterConfigs for all topics.
func administer(o options) figures {
	client, admin := administrator(o)
	defer client.Close()
	names := topicNames(o)
	begin := time.Now()
	var all kadm.TopicsSet
	for _, topic := range metadataOf(client, names) {
		for _, p := range topic.Partitions {
			all.Add(*topic.Topic, p.Partition)
		}
	}
	configs, err := admin.DescribeTopicConfigs(background, names...)
	must(err)
	for _, one := range configs {
		must(one.Err)
	}
	dirs, err := admin.DescribeAllLogDirs(background, all)
	must(err)
	described := 0
	dirs.Each(func(dir kadm.DescribedLogDir) {
		must(dir.Err)
		dir.Topics.Each(func(kadm.DescribedLogDirPartition) { described++ })
	})
	mustCover(o, "DescribeLogDirs", described)
	producers, err := admin.DescribeProducers(background, all)
	must(err)
	described = 0
	producers.EachPartition(func(p kadm.DescribedProducersPartition) {
		must(p.Err)
		described++
	})
	mustCover(o, "DescribeProducers", described)
	day := "86400000"
	altered, err := admin.AlterTopicConfigs(background, []kadm.AlterConfig{{Name: "retention.ms", Value: &day}}, names...)
	must(err)
	for _, one := range altered {
		must(one.Err)
	}
	return since(begin)
}
