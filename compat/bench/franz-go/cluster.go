package main

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// anotherTry is a short retry interval, so that the results do not contain the client's own waiting time.
const anotherTry = 10 * time.Millisecond

func eager(o options, more ...kgo.Opt) *kgo.Client {
	pause := func(int) time.Duration { return anotherTry }
	return connect(o, append(more, kgo.MetadataMinAge(anotherTry), kgo.RetryBackoffFn(pause), kgo.ProducerLinger(0))...)
}

// paced writes at a fixed rate, and measures the time from sending to the acknowledgement.
func paced(o options) figures {
	client := connect(o, kgo.DefaultProduceTopic(o.topic), kgo.ProducerLinger(0))
	defer client.Close()
	var latencies []time.Duration
	var lock sync.Mutex
	v, n, begin := value(o.size), 0, time.Now()
	warm, end := begin.Add(o.warm), begin.Add(o.warm+o.seconds)
	for now := begin; now.Before(end); now = time.Now() {
		for ; float64(n) < now.Sub(begin).Seconds()*float64(o.pace); n++ {
			sent := time.Now()
			client.Produce(background, kgo.SliceRecord(v), func(_ *kgo.Record, err error) {
				must(err)
				if sent.After(warm) {
					lock.Lock()
					latencies = append(latencies, time.Since(sent))
					lock.Unlock()
				}
			})
		}
		time.Sleep(time.Millisecond)
	}
	must(client.Flush(background))
	return quantiles(latencies, figures{"records": float64(n)})
}

// failover writes records one after another until its partition has lost its leader for a while and accepts records again.
// `until` is the time of the first acknowledgement afterwards, in milliseconds since 1970.
func failover(o options) figures {
	client := eager(o, kgo.DefaultProduceTopic(o.topic))
	defer client.Close()
	v := value(o.size)
	must(client.ProduceSync(background, kgo.SliceRecord(v)).FirstErr())
	fmt.Println("ready")
	last := time.Now()
	for limit := last.Add(o.seconds); last.Before(limit); {
		must(client.ProduceSync(background, kgo.SliceRecord(v)).FirstErr())
		now := time.Now()
		if pause := now.Sub(last); pause > 500*time.Millisecond {
			return figures{"pause": float64(pause.Milliseconds()), "until": float64(now.UnixMilli())}
		}
		last = now
	}
	must(errors.New("the partition has kept its leader"))
	return nil
}

func brokersOf(text string) []int32 {
	var ids []int32
	for id := range strings.SplitSeq(text, ",") {
		n, err := strconv.Atoi(id)
		must(err)
		ids = append(ids, int32(n))
	}
	return ids
}

// assigned creates a topic with one partition on the given brokers.
func assigned(o options) figures {
	client := connect(o)
	defer client.Close()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = o.topic, -1, -1
	topic.ReplicaAssignment = []kmsg.CreateTopicsRequestTopicReplicaAssignment{{Partition: 0, Replicas: brokersOf(o.brokers)}}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(background, client)
	must(err)
	must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	return figures{}
}

// assign moves the topic's partition to the given brokers, and waits until all of them are in sync.
func assign(o options) figures {
	client := eager(o)
	defer client.Close()
	admin := kadm.NewClient(client)
	ids := brokersOf(o.brokers)
	var request kadm.AlterPartitionAssignmentsReq
	request.Assign(o.topic, 0, ids)
	begin := time.Now()
	answers, err := admin.AlterPartitionAssignments(background, request)
	must(err)
	must(answers.Error())
	waitInSync(o, client, len(ids))
	return figures{"ms": float64(time.Since(begin).Microseconds()) / 1000}
}

// inSync waits until every partition of the topic has this number of in-sync replicas, and returns the leader of the first one.
func inSync(o options) figures {
	client := eager(o)
	defer client.Close()
	return figures{"leader": float64(waitInSync(o, client, o.replicas))}
}

func waitInSync(o options, client *kgo.Client, replicas int) int32 {
	for begin := time.Now(); time.Since(begin) < o.seconds; time.Sleep(anotherTry) {
		request := kmsg.NewPtrMetadataRequest()
		topic := kmsg.NewMetadataRequestTopic()
		topic.Topic = kmsg.StringPtr(o.topic)
		request.Topics = append(request.Topics, topic)
		response, err := request.RequestWith(background, client)
		if err != nil {
			continue
		}
		all := len(response.Topics[0].Partitions) > 0
		for _, partition := range response.Topics[0].Partitions {
			all = all && partition.Leader >= 0 && len(partition.ISR) == replicas
		}
		if all {
			return response.Topics[0].Partitions[0].Leader
		}
	}
	must(fmt.Errorf("%s has not had %d replicas in sync for %s", o.topic, replicas, o.seconds))
	return -1
}

// group writes a record and reads it in a group, which is the first one on a new cluster.
func group(o options) figures {
	client := eager(o, kgo.DefaultProduceTopic(o.topic))
	defer client.Close()
	must(client.ProduceSync(background, kgo.SliceRecord(value(o.size))).FirstErr())
	begin := time.Now()
	start := kgo.ConsumeResetOffset(kgo.NewOffset().AtStart())
	reader := eager(o, kgo.ConsumeTopics(o.topic), kgo.ConsumerGroup("first"), start)
	defer reader.Close()
	limit, cancel := context.WithTimeout(background, 60*time.Second)
	defer cancel()
	for read := 0; read == 0; {
		// Retries while the coordinator is loading.
		read = reader.PollFetches(limit).NumRecords()
		must(limit.Err())
	}
	return figures{"ms": float64(time.Since(begin).Microseconds()) / 1000}
}
