package locks

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"google.golang.org/grpc"
)

const (
	electionTimeout = 500 * time.Millisecond
	// A member gives up a proposal after this time.
	requestTimeout = 5*time.Second + 2*electionTimeout
	// No lease expires during the test, so a key that is gone has been deleted, and one that is left stays.
	leaseSeconds = 7200
)

type member struct {
	*harness.Server
	conn   *grpc.ClientConn
	frozen atomic.Bool
}

// cluster is three members. Its own requests go to members that are awake, and are repeated until they succeed.
type cluster struct {
	*testing.T
	members []*member
	// Only these get calls of Lock and Election.
	subjects []*member
	turn     atomic.Int64
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{T: t}
	programs := slices.Repeat([]string{harness.Subject(t)}, 3)
	beside := os.Getenv("LOCKS_BESIDE")
	if beside == "etcd" {
		programs[2] = harness.Reference(t)
	} else if beside != "" {
		programs[2] = beside
	}
	harness.StartCluster(t, programs, func(program string, options harness.Options) *harness.Server {
		options.Flags = []string{"--heartbeat-interval=50", fmt.Sprint("--election-timeout=", electionTimeout.Milliseconds())}
		server := harness.New(t, program, options)
		c.members = append(c.members, &member{Server: server, conn: server.Conn(t)})
		return server
	})
	c.subjects = c.members
	if beside != "" {
		c.subjects = c.members[:2]
	}
	return c
}

func (c *cluster) awake() *member {
	for {
		if m := c.members[c.turn.Add(1)%3]; !m.frozen.Load() {
			return m
		}
	}
}

func persist[T any](at func() *member, request func(context.Context, *grpc.ClientConn) (T, error)) T {
	return harness.Retry(func() *grpc.ClientConn { return at().conn }, request)
}

func (c *cluster) grant() int64 {
	return persist(c.awake, func(ctx context.Context, conn *grpc.ClientConn) (*pb.LeaseGrantResponse, error) {
		return pb.NewLeaseClient(conn).LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: leaseSeconds})
	}).ID
}

func read(at func() *member, request *pb.RangeRequest) *pb.RangeResponse {
	return persist(at, func(ctx context.Context, conn *grpc.ClientConn) (*pb.RangeResponse, error) {
		return pb.NewKVClient(conn).Range(ctx, request)
	})
}

// queue has the keys below a name, the oldest first.
func (c *cluster) queue(name string) []*mvccpb.KeyValue {
	return read(c.awake, &pb.RangeRequest{Key: []byte(name + "/"), RangeEnd: []byte(name + "0"),
		SortTarget: pb.RangeRequest_CREATE, SortOrder: pb.RangeRequest_ASCEND}).Kvs
}

// catchUp waits until each member has applied what was committed, and returns a revision that all have.
func (c *cluster) catchUp() int64 {
	var revisions []int64
	for _, m := range c.members {
		revisions = append(revisions, read(func() *member { return m }, &pb.RangeRequest{Key: []byte("x")}).Header.Revision)
	}
	return slices.Min(revisions)
}

// roles has the leader first.
func (c *cluster) roles() []*member {
	for c.catchUp(); ; c.catchUp() {
		for i, m := range c.members {
			status := persist(func() *member { return m }, func(ctx context.Context, conn *grpc.ClientConn) (*pb.StatusResponse, error) {
				return pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
			})
			if status.Leader == status.Header.MemberId {
				return slices.Concat(c.members[i:], c.members[:i])
			}
		}
	}
}

func (c *cluster) setFrozen(members []*member, frozen bool) {
	for _, m := range members {
		m.frozen.Store(frozen)
		signal := m.Resume
		if frozen {
			signal = m.Pause
		}
		if err := signal(); err != nil {
			c.Errorf("a member has ended: %v", err)
		}
	}
}

// history has all events below a name.
func (c *cluster) history(name string) (events []*mvccpb.Event) {
	last := name + "/~"
	persist(c.awake, func(ctx context.Context, conn *grpc.ClientConn) (*pb.PutResponse, error) {
		return pb.NewKVClient(conn).Put(ctx, &pb.PutRequest{Key: []byte(last)})
	})
	stream, err := pb.NewWatchClient(c.members[0].conn).Watch(harness.Context(c))
	if err == nil {
		err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{
			Key: []byte(name + "/"), RangeEnd: []byte(name + "0"), StartRevision: 1}}})
	}
	for err == nil {
		var response *pb.WatchResponse
		response, err = stream.Recv()
		for _, event := range response.GetEvents() {
			if string(event.Kv.Key) == last {
				return events
			}
			events = append(events, event)
		}
	}
	c.Fatal(err)
	return nil
}

func (c *cluster) compareHashes() {
	request, hashes := &pb.HashKVRequest{Revision: c.catchUp()}, map[uint32]bool{}
	for _, m := range c.members {
		hashes[persist(func() *member { return m }, func(ctx context.Context, conn *grpc.ClientConn) (*pb.HashKVResponse, error) {
			return pb.NewMaintenanceClient(conn).HashKV(ctx, request)
		}).Hash] = true
	}
	if len(hashes) != 1 {
		c.Errorf("the members differ at revision %d", request.Revision)
	}
}
