// Uses exported stubs beside the application's own common/types.proto. Usage: program SCENARIO ADDRESS TOPIC. It prints the outcome.
package main

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	own "example.com/foreign/common"
	"example.com/foreign/fleetmq/client"
	"example.com/foreign/fleetmq/common"
	_ "example.com/foreign/fleetmq/controller"
	_ "example.com/foreign/fleetmq/streaming"
	fleetmq "example.com/foreign/fleetmq/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
)

var partition = &common.TopicPartition{Topic: os.Args[3]}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func openChannel() *grpc.ClientConn {
	config := string(must(os.ReadFile("grpc-service-config.json")))
	return must(grpc.NewClient(os.Args[2], grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultServiceConfig(config)))
}

func write(channel *grpc.ClientConn, value []byte, timeout time.Duration) string {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	request := &client.ProduceRequest{TopicPartition: partition, Records: []*common.Record{{Value: value}}}
	response, err := client.NewProducerServiceClient(channel).Produce(ctx, request)
	if err != nil {
		return status.Code(err).String()
	}
	return response.ErrorCode.String()
}

// channels writes on the same channel and on another while a subscription holds the only stream of its connection.
func channels() {
	reading := openChannel()
	request := &client.SubscribeRequest{Partitions: []*client.SubscribePartition{{TopicPartition: partition}}, HeartbeatInterval: durationpb.New(1)}
	must(must(client.NewConsumerServiceClient(reading).Subscribe(context.Background(), request)).Recv())
	order := must(proto.Marshal(&own.Order{Item: "tea"}))
	fmt.Println(write(reading, order, time.Second), write(openChannel(), order, time.Minute))
}

// load writes requests that are too large for gRPC to resend, for several lifetimes of a connection.
func load() {
	channel := openChannel()
	end := time.Now().Add(4 * time.Second)
	seen := map[string]bool{}
	var lock sync.Mutex
	var writers sync.WaitGroup
	for range 4 {
		writers.Add(1)
		go func() {
			defer writers.Done()
			for time.Now().Before(end) {
				outcome := write(channel, make([]byte, 300_000), time.Minute)
				lock.Lock()
				seen[outcome] = true
				lock.Unlock()
			}
		}()
	}
	writers.Wait()
	fmt.Println(strings.Join(slices.Collect(maps.Keys(seen)), " "))
}

// details reads an error's detail with the library's google.rpc.Status, and with the exported copy of it.
func details() {
	_, err := fleetmq.NewMessageServiceClient(openChannel()).Pull(context.Background(), &fleetmq.PullRequest{Topic: "missing"})
	var exported common.RpcStatus
	must(0, proto.Unmarshal(must(proto.Marshal(status.Convert(err).Proto())), &exported))
	fmt.Println(must(exported.Details[0].UnmarshalNew()).(*common.ErrorResponse).Code)
}

func main() {
	map[string]func(){"channels": channels, "details": details, "load": load}[os.Args[1]]()
}
