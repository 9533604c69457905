package client

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"etcdpp.test/interop/harness"
	"google.golang.org/grpc"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"
)

// methodsOfSchemas lists the paths of the methods in this repository's .proto files.
func methodsOfSchemas(t *testing.T) []string {
	var paths []string
	declaration := regexp.MustCompile(`(?m)^\s*(package|service|rpc) ([\w.]+)`)
	for _, schema := range []string{"etcdserverpb/rpc.proto", "v3lockpb/v3lock.proto", "v3electionpb/v3election.proto"} {
		text, err := os.ReadFile(filepath.Join("..", "..", "..", "proto", schema))
		if err != nil {
			t.Fatal(err)
		}
		last := map[string]string{}
		for _, found := range declaration.FindAllStringSubmatch(string(text), -1) {
			if last[found[1]] = found[2]; found[1] == "rpc" {
				paths = append(paths, "/"+last["package"]+"."+last["service"]+"/"+last["rpc"])
			}
		}
	}
	return paths
}

// TestAllMethodsAnswer sends the least request to each method, and expects the status that a real etcd gives.
func TestAllMethodsAnswer(t *testing.T) {
	paths := methodsOfSchemas(t)
	if len(paths) != 49 {
		t.Errorf("the schemas have %d methods, and etcd has 49", len(paths))
	}
	// With an empty request, these would wait for ever, or be malformed.
	requests := map[string]string{
		"/etcdserverpb.Cluster/MemberUpdate": "\x12\x12http://127.0.0.1:1",
		"/etcdserverpb.Watch/Watch":          "\n\x00",
		"/v3electionpb.Election/Campaign":    "\n\x01e",
		"/v3electionpb.Election/Observe":     "\n\x01e",
	}
	var conns []*grpc.ClientConn
	for _, program := range []string{harness.Subject(t), harness.Reference(t)} {
		conns = append(conns, harness.Start(t, program, harness.Options{}).ExpectNoClientWarnings(t).Conn(t))
	}
	ask := func(conn *grpc.ClientConn, path string) string {
		request := &emptypb.Empty{}
		request.ProtoReflect().SetUnknown([]byte(requests[path]))
		stream, err := conn.NewStream(harness.Context(t), &grpc.StreamDesc{ServerStreams: true}, path)
		if err == nil {
			_ = stream.SendMsg(request) // RecvMsg has the status.
			err = stream.RecvMsg(&emptypb.Empty{})
		}
		return status.Convert(err).String()
	}
	for _, path := range paths {
		if got, want := ask(conns[0], path), ask(conns[1], path); got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
	}
}
