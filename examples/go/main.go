// Publishes its arguments to the topic "orders", and then consumes that topic in a group until it is stopped.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"

	"example.com/orders/connection"
	fleetmq "example.com/orders/stubs/fleetmq/v1"
)

func main() {
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	conn, err := connection.Open(stopping)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	stub, ctx := fleetmq.NewMessageServiceClient(conn), context.Background()

	for _, text := range os.Args[1:] {
		messages := []*fleetmq.Message{{Key: "table-7", Text: text}}
		request := &fleetmq.PublishRequest{Topic: "orders", Messages: messages, IdempotencyKey: rand.Text()}
		if _, err := stub.Publish(ctx, request); err != nil {
			log.Fatal(err)
		}
	}

	request := &fleetmq.PullRequest{Topic: "orders", Group: "baristas", MemberId: rand.Text()}
	for !request.Leave {
		request.Leave = stopping.Err() != nil // The last call only commits and leaves the group.
		response, err := stub.Pull(ctx, request)
		if err != nil {
			log.Fatal(err)
		}
		for _, warning := range response.Warnings {
			log.Println(warning)
		}
		for _, message := range response.Messages {
			fmt.Printf("%s: %s\n", message.Key, message.Data)
		}
		request.Cursor = response.Cursor // The next call commits these messages.
	}
}
