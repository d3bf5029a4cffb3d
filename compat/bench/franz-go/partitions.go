package main

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
)

const (
	// partitionsAtOnce is below Apache Kafka's limit of 10,000 metadata records for a request.
	partitionsAtOnce = 5000
	patience         = 100 * time.Second
	removalAtMost    = 5 * time.Second
	nextLook         = 5 * time.Millisecond
	zstdAttribute    = 4
	lengthAt         = 8
	crcAt            = 17
)

// administrator returns clients that wait long for a response, and whose Produce and Fetch requests contain the names of
// topics.
func administrator(o options) (*kgo.Client, *kadm.Client) {
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(kmsg.Produce.Int16(), 12)
	versions.SetMaxKeyVersion(kmsg.Fetch.Int16(), 12)
	client := connect(o, kgo.MaxVersions(versions), kgo.RequestTimeoutOverhead(patience))
	admin := kadm.NewClient(client)
	admin.SetTimeoutMillis(int32(patience.Milliseconds()))
	return client, admin
}

func topicNames(o options) []string {
	names := make([]string, o.topics)
	for i := range names {
		names[i] = fmt.Sprintf("%s-%d", o.topic, i)
	}
	return names
}

func await(what string, interval time.Duration, isDone func() bool) {
	for begin := time.Now(); !isDone(); time.Sleep(interval) {
		if time.Since(begin) > patience {
			must(fmt.Errorf("%s: not within %s", what, patience))
		}
	}
}

// since returns the start and the duration of a piece of work.
func since(begin time.Time) figures {
	return figures{"from": float64(begin.UnixMilli()), "ms": float64(time.Since(begin).Microseconds()) / 1000}
}

func batchOf(isZstd bool, values ...[]byte) []byte {
	now := time.Now().UnixMilli()
	b := kmsg.RecordBatch{Magic: 2, PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1, FirstSequence: -1}
	b.FirstTimestamp, b.MaxTimestamp, b.NumRecords, b.LastOffsetDelta = now, now, int32(len(values)), int32(len(values)-1)
	for i, v := range values {
		record := kmsg.Record{OffsetDelta: int32(i), Value: v}
		record.Length = int32(len(record.AppendTo(nil)) - 1)
		b.Records = record.AppendTo(b.Records)
	}
	if isZstd {
		encoder, err := zstd.NewWriter(nil)
		must(err)
		b.Attributes, b.Records = zstdAttribute, encoder.EncodeAll(b.Records, nil)
	}
	bytes := b.AppendTo(nil)
	binary.BigEndian.PutUint32(bytes[lengthAt:], uint32(len(bytes)-lengthAt-4))
	binary.BigEndian.PutUint32(bytes[crcAt:], crc32.Checksum(bytes[crcAt+4:], crc32.MakeTable(crc32.Castagnoli)))
	return bytes
}

// writeToEach sends one request with the batch for each partition of the topics, and returns when all have acknowledged it.
func writeToEach(client *kgo.Client, topics []string, partitions int, batch []byte) {
	var pending []kmsg.ProduceRequestTopic
	for _, name := range topics {
		topic := kmsg.ProduceRequestTopic{Topic: name}
		for i := range int32(partitions) {
			topic.Partitions = append(topic.Partitions, kmsg.ProduceRequestTopicPartition{Partition: i, Records: batch})
		}
		pending = append(pending, topic)
	}
	await(topics[0]+" accepts records", nextLook, func() bool {
		request := kmsg.NewPtrProduceRequest()
		request.Acks, request.TimeoutMillis, request.Topics = -1, int32(patience.Milliseconds()), pending
		response, err := request.RequestWith(background, client.SeedBrokers()[0])
		must(err)
		unanswered := 0
		for _, topic := range pending {
			unanswered += len(topic.Partitions)
		}
		pending = nil
		for _, topic := range response.Topics {
			again := kmsg.ProduceRequestTopic{Topic: topic.Topic}
			for _, p := range topic.Partitions {
				unanswered--
				if err := kerr.ErrorForCode(p.ErrorCode); kerr.IsRetriable(err) {
					again.Partitions = append(again.Partitions, kmsg.ProduceRequestTopicPartition{Partition: p.Partition, Records: batch})
				} else {
					must(err)
				}
			}
			if len(again.Partitions) > 0 {
				pending = append(pending, again)
			}
		}
		if unanswered != 0 {
			must(fmt.Errorf("the response to Produce lacks %d partitions", unanswered))
		}
		return len(pending) == 0
	})
}

func createAll(o options, admin *kadm.Client) {
	for names := range slices.Chunk(topicNames(o), partitionsAtOnce/o.partitions) {
		made, err := admin.CreateTopics(background, int32(o.partitions), 1, nil, names...)
		must(err)
		must(made.Error())
	}
}

// createMany creates topics, and measures the time until the reply, and until every partition has acknowledged a record.
func createMany(o options) figures {
	client, admin := administrator(o)
	defer client.Close()
	must(client.Ping(background))
	batch := batchOf(false, value(100))
	begin := time.Now()
	createAll(o, admin)
	reply := since(begin)["ms"]
	for _, name := range topicNames(o) {
		writeToEach(client, []string{name}, o.partitions, batch)
	}
	out := since(begin)
	out["replyMs"] = reply
	return out
}

// createUnused creates topics, and writes nothing to them.
func createUnused(o options) figures {
	client, admin := administrator(o)
	defer client.Close()
	createAll(o, admin)
	return figures{}
}

// deleteMany deletes topics, and measures the time until their names are free in the metadata and in the data directory. Then it
// gives the broker some seconds to remove the renamed folders, so that this does not disturb the next load.
func deleteMany(o options) figures {
	client, admin := administrator(o)
	defer client.Close()
	must(client.Ping(background))
	names := topicNames(o)
	var folders []string
	for i := 0; o.folder != "" && i < o.topics*o.partitions; i++ {
		folders = append(folders, filepath.Join(o.folder, fmt.Sprintf("%s-%d", names[i/o.partitions], i%o.partitions)))
		_, err := os.Stat(folders[i])
		must(err)
	}
	begin := time.Now()
	deleted, err := admin.DeleteTopics(background, names...)
	must(err)
	must(deleted.Error())
	for _, folder := range folders {
		await(folder+" is renamed", nextLook, func() bool {
			_, err := os.Stat(folder)
			return errors.Is(err, fs.ErrNotExist)
		})
	}
	await("the metadata has none of the topics", nextLook, func() bool {
		return !slices.ContainsFunc(metadataOf(client, names), func(t kmsg.MetadataResponseTopic) bool {
			return t.ErrorCode != kerr.UnknownTopicOrPartition.Code
		})
	})
	out := since(begin)
	for end := time.Now().Add(removalAtMost); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		entries, _ := os.ReadDir(o.folder)
		if !slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasPrefix(e.Name(), o.topic+"-") }) {
			break
		}
	}
	return out
}

// metadataOf asks the broker, and not the client's cache.
func metadataOf(client *kgo.Client, names []string) []kmsg.MetadataResponseTopic {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = false
	for _, name := range names {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	response, err := request.RequestWith(background, client.SeedBrokers()[0])
	must(err)
	return response.Topics
}
