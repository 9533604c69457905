// Package tracing receives the spans of a server with OpenTelemetry's own packages. The real etcd passes
// TestSpansOfCalls too.
package tracing

import (
	"context"
	"encoding/hex"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	trace "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

type receiver struct {
	collector.UnimplementedTraceServiceServer
	open chan struct{} // it answers when this is closed

	mu       sync.Mutex
	resource map[string]string
	spans    []*trace.Span // of the kind server
}

func (r *receiver) Export(ctx context.Context, request *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	select {
	case <-r.open:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, ofResource := range request.ResourceSpans {
		r.resource = texts(ofResource.Resource.Attributes)
		for _, ofScope := range ofResource.ScopeSpans {
			for _, span := range ofScope.Spans {
				if span.Kind == trace.Span_SPAN_KIND_SERVER {
					r.spans = append(r.spans, span)
				}
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func texts(attributes []*common.KeyValue) map[string]string {
	all := map[string]string{}
	for _, attribute := range attributes {
		all[attribute.Key] = attribute.Value.GetStringValue()
	}
	return all
}

func (r *receiver) named(method string) (found []*trace.Span) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, span := range r.spans {
		if span.Name == "etcdserverpb.KV/"+method {
			found = append(found, span)
		}
	}
	return found
}

// start a server, and a receiver that does not answer yet.
func start(t *testing.T, perMillion int) (*harness.Server, pb.KVClient, *receiver) {
	t.Parallel()
	listener, err := net.Listen("tcp", harness.Loopback+":0")
	if err != nil {
		t.Fatal(err)
	}
	r := &receiver{open: make(chan struct{})}
	service := grpc.NewServer()
	collector.RegisterTraceServiceServer(service, r)
	go service.Serve(listener)
	t.Cleanup(service.Stop)
	server := harness.Start(t, harness.Subject(t), harness.Options{Flags: []string{
		"--enable-distributed-tracing", "--distributed-tracing-address", listener.Addr().String(), "--distributed-tracing-service-name=store",
		"--distributed-tracing-instance-id=m1", fmt.Sprint("--distributed-tracing-sampling-rate=", perMillion)}})
	return server, pb.NewKVClient(server.Conn(t)), r
}

func read(t *testing.T, kv pb.KVClient, times int) {
	t.Helper()
	ctx := harness.Context(t)
	var readers sync.WaitGroup
	for range 10 {
		readers.Go(func() {
			for range times / 10 {
				if _, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("k"), Serializable: true}); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	readers.Wait()
}

// With the default rate of 0, a call has a span only if its client asks for it.
func TestSpansOfCalls(t *testing.T) {
	const traceID, parentID = "00112233445566778899aabbccddeeff", "0123456789abcdef"
	_, kv, r := start(t, 0)
	close(r.open)
	within := func(flags string) context.Context {
		return metadata.AppendToOutgoingContext(harness.Context(t), "traceparent", "00-"+traceID+"-"+parentID+"-"+flags, "tracestate", "a=b")
	}
	before := time.Now()
	for _, ctx := range []context.Context{harness.Context(t), within("00"), within("zz"), within("01")} {
		if _, err := kv.Put(ctx, &pb.PutRequest{Key: []byte("k")}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := kv.Range(within("01"), &pb.RangeRequest{}); err == nil {
		t.Fatal("a range without a key succeeded")
	}
	harness.Eventually(t, "the spans", func() bool { return len(r.named("Range")) > 0 && len(r.named("Put")) > 0 })
	if len(r.named("Put")) != 1 {
		t.Fatalf("one of the puts was sampled, but the spans are %v", r.named("Put"))
	}
	if r.resource["service.name"] != "store" || r.resource["service.instance.id"] != "m1" {
		t.Errorf("the resource is %v", r.resource)
	}
	for method, code := range map[string]string{"Put": "OK", "Range": "INVALID_ARGUMENT"} {
		span := r.named(method)[0]
		attributes := texts(span.Attributes)
		from, to := time.Unix(0, int64(span.StartTimeUnixNano)), time.Unix(0, int64(span.EndTimeUnixNano))
		for what, good := range map[string]bool{
			"ids":        hex.EncodeToString(span.TraceId) == traceID && hex.EncodeToString(span.ParentSpanId) == parentID && len(span.SpanId) == 8,
			"state":      span.TraceState == "a=b",
			"times":      from.After(before.Add(-time.Second)) && from.Before(to) && to.Before(time.Now()),
			"attributes": attributes["rpc.system.name"] == "grpc" && attributes["rpc.method"] == span.Name && attributes["rpc.response.status_code"] == code,
			"status":     span.Status.GetCode() == trace.Status_STATUS_CODE_UNSET,
		} {
			if !good {
				t.Errorf("wrong %s: %v", what, span)
			}
		}
	}
}

func onlyOurs(t *testing.T) {
	if os.Getenv("ETCD") == "1" {
		t.Skip("SKIPPED: etcd has other limits")
	}
}

// A member that stops sends the spans that are waiting.
func TestSamplingRate(t *testing.T) {
	onlyOurs(t)
	server, kv, r := start(t, 250_000)
	close(r.open)
	read(t, kv, 1000)
	if err := server.Stop(); err != nil {
		t.Fatal(err)
	}
	traces := map[string]bool{}
	for _, span := range r.named("Range") {
		traces[string(span.TraceId)] = true
	}
	// These limits are seven standard deviations from the mean.
	if len(traces) < 150 || len(traces) > 350 || len(traces) != len(r.named("Range")) {
		t.Errorf("1000 calls at a rate of a quarter have %d spans in %d traces", len(r.named("Range")), len(traces))
	}
}

func TestCollectorThatDoesNotAnswer(t *testing.T) {
	onlyOurs(t)
	const calls = 6000
	server, kv, r := start(t, 1_000_000)
	read(t, kv, calls)
	harness.Eventually(t, "a warning", func() bool { return strings.Contains(server.Log(), "spans were dropped") })
	close(r.open)
	harness.Eventually(t, "the spans that were kept", func() bool { return len(r.named("Range")) >= 2048 })
	if err := server.Stop(); err != nil {
		t.Fatal(err)
	}
	if kept := len(r.named("Range")); kept >= calls {
		t.Errorf("the member has kept all %d spans", kept)
	}
}
