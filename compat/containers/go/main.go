// The Kafka module of Testcontainers for Go, with this image.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/exec"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/testcontainers/testcontainers-go/wait"
	"github.com/twmb/franz-go/pkg/kgo"
)

var otherID = testcontainers.WithEnv(map[string]string{
	"KAFKA_BROKER_ID":                "5",
	"KAFKA_NODE_ID":                  "5",
	"KAFKA_CONTROLLER_QUORUM_VOTERS": "5@localhost:9094",
})

func exchange(ctx context.Context, image string, options ...testcontainers.ContainerCustomizer) (string, error) {
	container, err := kafka.Run(ctx, image, append(options, kafka.WithClusterID("test-cluster"))...)
	defer testcontainers.TerminateContainer(container)
	if err != nil {
		return "", err
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return "", err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics("greetings"), kgo.AllowAutoTopicCreation(), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return "", err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("hello")}).FirstErr(); err != nil {
		return "", err
	}
	for {
		fetches := client.PollFetches(ctx)
		if err := ctx.Err(); err != nil {
			return "", err
		}
		for _, record := range fetches.Records() {
			return string(record.Value), nil
		}
	}
}

func report(name, image string, options ...testcontainers.ContainerCustomizer) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	read, err := exchange(ctx, image, options...)
	if err == nil && read == "hello" {
		fmt.Println("ok", name)
	} else {
		fmt.Printf("FAIL %s: read %q, %v\n", name, read, err)
	}
}

func useSecondContainer(ctx context.Context, _ testcontainers.Container) error {
	request := testcontainers.ContainerRequest{Image: os.Getenv("SECOND_IMAGE"), WaitingFor: wait.ForLog("ready")}
	second, err := testcontainers.GenericContainer(ctx, testcontainers.GenericContainerRequest{ContainerRequest: request, Started: true})
	defer testcontainers.TerminateContainer(second)
	if err != nil {
		return err
	}
	exitCode, reader, err := second.Exec(ctx, []string{"sh", "-c", "printf hello; exit 3"}, exec.Multiplexed())
	if err != nil {
		return err
	}
	if output, _ := io.ReadAll(reader); exitCode != 3 || string(output) != "hello" {
		return fmt.Errorf("exit code %d, output %q", exitCode, output)
	}
	return nil
}

func withSecondContainer(request *testcontainers.GenericContainerRequest) error {
	hooks := testcontainers.ContainerLifecycleHooks{PostReadies: []testcontainers.ContainerHook{useSecondContainer}}
	request.LifecycleHooks = append(request.LifecycleHooks, hooks)
	return nil
}

func main() {
	report("kafka.Run", os.Args[1])
	report("kafka.Run with broker id 5", os.Args[1], otherID)
	if os.Getenv("SECOND_IMAGE") != "" {
		report("a second container", os.Args[1], testcontainers.CustomizeRequestOption(withSecondContainer))
	}
}
