// Measures the slices of the publish-pull case on two empty topics. For each line of input, which names a topic, it
// writes for one slice, reads for another, and prints the records per second of both as a line of JSON.
// Each record is read at most once, so that Pull gains nothing from an earlier read in the gateway's cache.
package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"log"
	"os"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"example.com/orders/stubs/client"
	"example.com/orders/stubs/common"
	fleetmq "example.com/orders/stubs/fleetmq/v1"
)

const recordsPerCall, recordBytes = 100, 1024

// meter times one kind of call.
type meter struct {
	name   string
	call   func() (records int)
	writer *meter // For a reader, whose slice ends early when it has caught up.
	calls  int
}

// run measures one slice, and returns the records per second.
func (m *meter) run(length time.Duration) float64 {
	start, callsBefore := time.Now(), m.calls
	for ; time.Since(start) < length && (m.writer == nil || m.calls < m.writer.calls); m.calls++ {
		if records := m.call(); records != recordsPerCall {
			log.Fatalf("%s had %d records instead of %d", m.name, records, recordsPerCall)
		}
	}
	return float64((m.calls-callsBefore)*recordsPerCall) / time.Since(start).Seconds()
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func succeeded[T interface{ GetErrorMessage() string }](result T) T {
	if result.GetErrorMessage() != "" {
		log.Fatal(result.GetErrorMessage())
	}
	return result
}

func publishAndPull(conn *grpc.ClientConn, topic string, records []*common.Record) (publish, pull *meter) {
	stub, ctx := fleetmq.NewMessageServiceClient(conn), context.Background()
	write := &fleetmq.PublishRequest{Topic: topic}
	for _, record := range records {
		write.Messages = append(write.Messages, &fleetmq.Message{Key: string(record.Key), Data: record.Value})
	}
	publish = &meter{name: "Publish", call: func() int {
		write.IdempotencyKey = rand.Text()
		return len(must(stub.Publish(ctx, write)).Receipts)
	}}
	read := &fleetmq.PullRequest{Topic: topic, Group: topic, MaxMessages: recordsPerCall}
	return publish, &meter{name: "Pull", writer: publish, call: func() int {
		response := must(stub.Pull(ctx, read))
		read.Cursor = response.Cursor
		return len(response.Messages)
	}}
}

func produceAndFetch(conn *grpc.ClientConn, topic string, records []*common.Record) (produce, fetch *meter) {
	producer, consumer, ctx := client.NewProducerServiceClient(conn), client.NewConsumerServiceClient(conn), context.Background()
	partition := &common.TopicPartition{Topic: topic}
	write := &client.ProduceRequest{TopicPartition: partition, Records: records}
	produce = &meter{name: "Produce", call: func() int {
		write.IdempotencyKey = rand.Text()
		succeeded(must(producer.Produce(ctx, write)))
		return len(records)
	}}
	// The limit admits one batch, but not two.
	position := &client.FetchPartition{TopicPartition: partition, PartitionMaxBytes: recordsPerCall * recordBytes * 11 / 10}
	read := &client.FetchRequest{Partitions: []*client.FetchPartition{position}}
	return produce, &meter{name: "Fetch", writer: produce, call: func() (count int) {
		for _, batch := range succeeded(succeeded(must(consumer.Fetch(ctx, read))).Partitions[0]).Batches {
			count += len(batch.Records)
		}
		position.FetchOffset += uint64(count)
		offsets := []*client.OffsetCommit{{TopicPartition: partition, Offset: position.FetchOffset}}
		commit := must(consumer.CommitOffsets(ctx, &client.CommitOffsetsRequest{GroupId: topic, Offsets: offsets}))
		succeeded(succeeded(commit).Offsets[0])
		return count
	}}
}

func main() {
	address := flag.String("address", "", "the gateway's host and port")
	published := flag.String("published", "", "the topic and group of Publish and Pull")
	produced := flag.String("produced", "", "the topic and group of Produce and Fetch")
	slice := flag.Duration("slice", 0, "how long each call runs at a time")
	flag.Parse()
	conn := must(grpc.NewClient(*address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	defer conn.Close()

	records := make([]*common.Record, recordsPerCall)
	for i := range records {
		records[i] = &common.Record{Key: []byte(rand.Text()), Value: make([]byte, recordBytes)}
		rand.Read(records[i].Value)
	}
	publish, pull := publishAndPull(conn, *published, records)
	produce, fetch := produceAndFetch(conn, *produced, records)
	for _, m := range []*meter{publish, produce, pull, fetch} {
		m.call() // Connecting and joining the group are not timed.
	}
	readers := map[string]*meter{*published: pull, *produced: fetch}
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		reader := readers[input.Text()]
		write := reader.writer.run(*slice)
		rates := map[string]float64{"write": write, "read": reader.run(*slice)}
		must(os.Stdout.Write(append(must(json.Marshal(rates)), '\n')))
	}
}
