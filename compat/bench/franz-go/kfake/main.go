// Runs franz-go's kfake as a single broker until its standard input ends: `kfake PORT`. It keeps all records in memory.
package main

import (
	"io"
	"log"
	"os"
	"runtime/metrics"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
)

const mostBytes = 8 << 30

func main() {
	port, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	// By default, kfake applies retention.bytes only once an hour.
	retention := kfake.BrokerConfigs(map[string]string{"log.cleaner.backoff.ms": "100"})
	if _, err := kfake.NewCluster(kfake.Ports(port), retention); err != nil {
		log.Fatal(err)
	}
	go guardMemory()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// guardMemory ends kfake before the system would end another process for lack of memory.
func guardMemory() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for range time.Tick(500 * time.Millisecond) {
		if metrics.Read(heap); heap[0].Value.Uint64() > mostBytes {
			log.Fatalf("kfake uses more than %d bytes of memory", mostBytes)
		}
	}
}
