// Package connection connects and logs in over TLS, and retries calls.
package connection

import (
	"context"
	"encoding/base64"
	"log"
	"os"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

var retriable = []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted, codes.Unknown, codes.Canceled}

// Open returns a TLS connection that logs in and retries calls.
func Open() (*grpc.ClientConn, error) {
	tls, err := credentials.NewClientTLSFromFile(os.Getenv("FLEETMQ_TLS_CA"), "")
	if err != nil {
		return nil, err
	}
	address := strings.TrimPrefix(os.Getenv("FLEETMQ_URL"), "https://")
	// Without pings, every retry would use the same connection after it has gone silent.
	pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second})
	return grpc.NewClient(address, grpc.WithTransportCredentials(tls), pings, grpc.WithUnaryInterceptor(call))
}

// call sends the same request for 90 s. gRPC's own retry policy stops at 5 attempts, which a failover can outlast.
func call(ctx context.Context, method string, request, response any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	login := base64.StdEncoding.EncodeToString([]byte(os.Getenv("FLEETMQ_USER") + ":" + os.Getenv("FLEETMQ_PASSWORD")))
	ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Basic "+login)
	for start := time.Now(); ; time.Sleep(time.Second) {
		attempt, cancel := context.WithTimeout(ctx, 20*time.Second)
		err := invoke(attempt, method, request, response, conn, options...)
		cancel()
		if !slices.Contains(retriable, status.Code(err)) || ctx.Err() != nil || time.Since(start) > 90*time.Second {
			return err
		}
		log.Println("retrying:", err)
	}
}
