// Writes a protobuf message to the topic "postcards", then prints all records of that topic.
package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"log"
	mathrand "math/rand/v2"
	"os"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"example.com/greetings/stubs/client"
	"example.com/greetings/stubs/common"
	"example.com/greetings/stubs/example"
)

const topic = "postcards"

type result interface {
	GetErrorCode() common.ErrorCode
	GetErrorMessage() string
}

// check exits on an error. A call can succeed while its result, or one partition in it, reports an error.
func check(r result, err error) {
	if err != nil {
		log.Fatal(err)
	}
	if r.GetErrorCode() != common.ErrorCode_OK {
		log.Fatalf("%v: %s", r.GetErrorCode(), r.GetErrorMessage())
	}
}

func produce(ctx context.Context, conn *grpc.ClientConn, postcard *example.Postcard) uint64 {
	value, err := proto.Marshal(postcard)
	if err != nil {
		log.Fatal(err)
	}
	response, err := client.NewProducerServiceClient(conn).Produce(ctx, &client.ProduceRequest{
		TopicPartition: &common.TopicPartition{Topic: topic, Partition: 0},
		Records:        []*common.Record{{Value: value}},
		Acks:           common.AcknowledgmentLevel_ACK_ALL, // The default, ACK_NONE, can lose records.
		IdempotencyKey: rand.Text(),                        // Makes it safe to retry this request.
	})
	check(response, err)
	return response.Offset
}

// consume passes the topic's records to handle until it has caught up.
func consume(ctx context.Context, conn *grpc.ClientConn, handle func(*common.Record)) {
	earliest := &client.StartPosition_Boundary{Boundary: client.OffsetBoundary_OFFSET_BOUNDARY_EARLIEST}
	request := &client.FetchBatchRequest{
		Topics:         []string{topic},
		Start:          &client.StartPosition{Position: earliest},
		IsolationLevel: client.IsolationLevel_READ_COMMITTED,
	}
	for caughtUp := false; !caughtUp; {
		response, err := client.NewConsumerServiceClient(conn).FetchBatch(ctx, request)
		check(response, err)
		caughtUp = true
		for _, partition := range response.Partitions {
			check(partition, nil)
			for _, batch := range partition.Batches {
				caughtUp = false
				for _, record := range batch.Records {
					handle(record)
				}
			}
		}
		request.Cursor = response.Cursor
	}
}

func main() {
	address := strings.TrimPrefix(cmp.Or(os.Getenv("FLEETMQ_URL"), "127.0.0.1:7600"), "http://")
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	postcard := &example.Postcard{Id: mathrand.Uint64(), Text: "hello from Go", SentAt: timestamppb.Now()}
	fmt.Println("wrote offset", produce(ctx, conn, postcard))
	consume(ctx, conn, func(record *common.Record) {
		var read example.Postcard
		if err := proto.Unmarshal(record.Value, &read); err != nil {
			log.Fatal(err)
		}
		fmt.Println("read", read.Id, read.Text)
	})
}
