// Package connection connects and logs in over TLS, and retries calls.
package connection

import (
	"context"
	"encoding/base64"
	"log"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

var retriable = []codes.Code{codes.Unavailable, codes.DeadlineExceeded, codes.ResourceExhausted, codes.Unknown, codes.Canceled}

// A larger request gets ResourceExhausted too, but can never succeed. This is the gateway's limits.message-bytes.
const requestBytesMax = 4 << 20

// Open returns a TLS connection that logs in and retries calls: Publish for 90 s, and others also until stopping is done.
func Open(stopping context.Context) (*grpc.ClientConn, error) {
	tls, err := credentials.NewClientTLSFromFile(os.Getenv("FLEETMQ_TLS_CA"), "")
	if err != nil {
		return nil, err
	}
	address := strings.TrimPrefix(os.Getenv("FLEETMQ_URL"), "https://")
	// Without pings, every retry would use the same connection after it has gone silent.
	pings := grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second})
	retries := &retrier{stopping: stopping}
	return grpc.NewClient(address, grpc.WithTransportCredentials(tls), pings, grpc.WithUnaryInterceptor(retries.call))
}

// retrier replaces gRPC's own retry policy, which stops at 5 attempts. A failover can outlast those.
type retrier struct {
	stopping  context.Context
	hasWorked atomic.Bool
}

// A status without details is a proxy's, such as Traefik's 404 during a restart. At first, it may mean a wrong URL.
func (r *retrier) isRetriable(err error) bool {
	hasDetails := len(status.Convert(err).Details()) > 0
	return slices.Contains(retriable, status.Code(err)) || (r.hasWorked.Load() && !hasDetails)
}

func (r *retrier) call(ctx context.Context, method string, request, response any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	login := base64.StdEncoding.EncodeToString([]byte(os.Getenv("FLEETMQ_USER") + ":" + os.Getenv("FLEETMQ_PASSWORD")))
	ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Basic "+login)
	for start := time.Now(); ; time.Sleep(time.Second) {
		attempt, cancel := context.WithTimeout(ctx, 20*time.Second)
		err := invoke(attempt, method, request, response, conn, options...)
		cancel()
		if err == nil {
			r.hasWorked.Store(true)
			return nil
		}
		if !r.isRetriable(err) || ctx.Err() != nil || proto.Size(request.(proto.Message)) > requestBytesMax {
			return err
		}
		mayGiveUp := strings.HasSuffix(method, "/Publish") || r.stopping.Err() != nil
		if mayGiveUp && time.Since(start) > 90*time.Second {
			return err
		}
		log.Println("retrying:", err)
		conn.ResetConnectBackoff() // It would grow to 2 minutes.
	}
}
