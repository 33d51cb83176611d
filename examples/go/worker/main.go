// Runs the jobs of the queue "emails" until it is stopped.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os/signal"
	"syscall"
	"time"
	"unicode/utf8"

	"example.com/orders/connection"
	fleetmq "example.com/orders/stubs/fleetmq/v1"
)

func handle(job *fleetmq.Job) error {
	if !utf8.Valid(job.Data) {
		return errors.New("the address is not text")
	}
	_, err := fmt.Printf("sent to %s\n", job.Data)
	return err
}

// run handles the job of a response, extends its lease meanwhile, and returns the next request.
func run(stub fleetmq.MessageServiceClient, response *fleetmq.WorkResponse) *fleetmq.WorkRequest {
	cursor := response.Cursor
	done := make(chan *fleetmq.WorkRequest)
	go func() {
		next := &fleetmq.WorkRequest{}
		for _, job := range response.Jobs {
			if err := handle(job); err != nil {
				next.Failed = append(next.Failed, &fleetmq.FailedJob{Ref: job.Ref, Error: err.Error()})
			}
		}
		done <- next
	}()
	for {
		select {
		case next := <-done:
			next.Cursor = cursor
			return next
		case <-time.After(response.Lease.AsDuration() / 3):
			cursor = work(stub, &fleetmq.WorkRequest{Cursor: cursor, Extend: true}).Cursor
		}
	}
}

func work(stub fleetmq.MessageServiceClient, request *fleetmq.WorkRequest) *fleetmq.WorkResponse {
	request.Queue = "emails"
	request.MaxJobs = 1 // With more, a crash would repeat healthy jobs.
	response, err := stub.Work(context.Background(), request)
	if err != nil {
		log.Fatal(err)
	}
	for _, warning := range response.Warnings {
		log.Println(warning)
	}
	return response
}

func main() {
	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	conn, err := connection.Open(stopping)
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	stub := fleetmq.NewMessageServiceClient(conn)

	first := work(stub, &fleetmq.WorkRequest{Extend: true}) // With a cursor, a retry gets the job of a lost response.
	request := &fleetmq.WorkRequest{Cursor: first.Cursor}
	for stopping.Err() == nil {
		response := work(stub, request) // Completes the previous job, unless it has failed.
		request = run(stub, response)
	}
	request.Leave = true
	work(stub, request)
}
