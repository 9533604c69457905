package client

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	electionpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	lockpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

func TestLockAndElectionServices(t *testing.T) {
	runCases(t, harness.Options{Flags: []string{"--bcrypt-cost=4"}}, []testCase{
		{"lock: key, revisions, the same lease twice, errors", lockBasics},
		{"lock: in order, beside Go's mutex, until the lease ends", lockQueue},
		{"lock: a waiter that leaves or loses its lease", lockWaiters},
		{"election: campaign, proclaim, leader, observe, resign", electionService},
		{"a dead candidate never wins", deadCandidate},
		{"a cancelled call does not end another one with its lease", sharedLease},
		{"a waiter whose key is deleted does not come back", deletedWaiter},
		{"a candidate that has proclaimed keeps its value, and leaves when it is cancelled", proclaimingWaiters},
		{"waiters are bounded", boundedWaiters},
		{"an observer that does not read gets the last value", slowObserver},
		{"the caller's rights count, also after its token has ended", locksWithUsers},
	})
}

func (f *fixture) skipForEtcd(why string) {
	if os.Getenv("ETCD") == "1" {
		f.Skip("SKIPPED: " + why)
	}
}

func (f *fixture) longLease() int64 {
	f.Helper()
	granted, err := f.client.Grant(f.ctx, 600)
	f.noError(err)
	return int64(granted.ID)
}

func (f *fixture) revoke(lease int64) {
	f.Helper()
	_, err := f.client.Revoke(f.ctx, clientv3.LeaseID(lease))
	f.noError(err)
}

func (f *fixture) await(what string, happened func() bool) {
	f.Helper()
	for !happened() {
		if f.ctx.Err() != nil {
			f.Fatalf("this did not happen: %s", what)
		}
		time.Sleep(5 * time.Millisecond)
	}
}

func (f *fixture) awaitKeys(count int64) {
	f.Helper()
	f.await(fmt.Sprintf("%d keys", count), func() bool { return f.all(clientv3.WithCountOnly()).Count == count })
}

func (f *fixture) lock(ctx context.Context, lease int64) (*lockpb.LockResponse, error) {
	return lockpb.NewLockClient(f.conn).Lock(ctx, &lockpb.LockRequest{Name: []byte(f.key("l")), Lease: lease})
}

func (f *fixture) mustLock(lease int64) *lockpb.LockResponse {
	f.Helper()
	held, err := f.lock(f.ctx, lease)
	f.noError(err)
	return held
}

func (f *fixture) unlock(key []byte) error {
	_, err := lockpb.NewLockClient(f.conn).Unlock(f.ctx, &lockpb.UnlockRequest{Key: key})
	return err
}

// lockLater asks for the lock, and returns when its key is in the queue.
func (f *fixture) lockLater(ctx context.Context, lease int64) <-chan error {
	f.Helper()
	before, ended := f.all().Count, make(chan error, 1)
	go func() {
		_, err := f.lock(ctx, lease)
		ended <- err
	}()
	f.awaitKeys(before + 1)
	return ended
}

func lockBasics(f *fixture) {
	lease, before := f.longLease(), f.all().Header.Revision
	held := f.mustLock(lease)
	equal(f, "key", string(held.Key), fmt.Sprintf("%s/%x", f.key("l"), lease))
	equal(f, "revision", held.Header.Revision, before+1)
	equal(f, "lease", f.all().Kvs[0].Lease, lease)
	again := f.mustLock(lease)
	equal(f, "the same key", string(again.Key), string(held.Key))
	equal(f, "no write", again.Header.Revision, before+1)
	f.noError(f.unlock(held.Key))
	f.noError(f.unlock(held.Key))
	f.wantStatus(f.unlock(nil), codes.Unknown, "etcdserver: key is not provided")
	_, err := f.lock(f.ctx, 12345)
	f.wantStatus(err, codes.Unknown, "etcdserver: requested lease not found")

	f.mustLock(0)
	own, err := f.client.TimeToLive(f.ctx, clientv3.LeaseID(f.all().Kvs[0].Lease))
	f.noError(err)
	equal(f, "the lease of a call without one", own.GrantedTTL, 60)
}

func lockQueue(f *fixture) {
	first, third := f.longLease(), f.longLease()
	f.mustLock(first)
	second, secondHolds := concurrency.NewMutex(f.session(concurrency.WithTTL(600)), f.key("l")), make(chan error, 1)
	go func() { secondHolds <- second.Lock(f.ctx) }()
	f.awaitKeys(2)
	thirdHolds := f.lockLater(f.ctx, third)
	f.revoke(first)
	f.noError(<-secondHolds)
	equal(f, "answers to the third", len(thirdHolds), 0)
	f.noError(second.Unlock(f.ctx))
	f.noError(<-thirdHolds)
}

func lockWaiters(f *fixture) {
	held := f.mustLock(f.longLease())
	ctx, cancel := context.WithCancel(f.ctx)
	cancelled := f.lockLater(ctx, f.longLease())
	lease := f.longLease()
	expired := f.lockLater(f.ctx, lease)
	cancel()
	equal(f, "code", status.Code(<-cancelled), codes.Canceled)
	f.awaitKeys(2)

	conn := f.server.Conn(f.T)
	go lockpb.NewLockClient(conn).Lock(f.ctx, &lockpb.LockRequest{Name: []byte(f.key("l"))})
	f.awaitKeys(3)
	conn.Close()
	f.awaitKeys(2)

	f.revoke(lease)
	f.noError(f.unlock(held.Key))
	f.wantStatus(<-expired, codes.Unknown, "mutex: session is expired")
}

func electionService(f *fixture) {
	election, name := electionpb.NewElectionClient(f.conn), []byte(f.key("e"))
	_, err := election.Leader(f.ctx, &electionpb.LeaderRequest{Name: name})
	f.wantStatus(err, codes.Unknown, "election: no leader")
	observer, err := election.Observe(f.ctx, &electionpb.LeaderRequest{Name: name})
	f.noError(err)
	leads := func(value string) {
		f.Helper()
		seen, err := observer.Recv()
		f.noError(err)
		equal(f, "observed", string(seen.Kv.Value), value)
		asked, err := election.Leader(f.ctx, &electionpb.LeaderRequest{Name: name})
		f.noError(err)
		equal(f, "leader", asked.Kv.String(), seen.Kv.String())
	}
	campaign := func(lease int64, value string) *electionpb.CampaignResponse {
		won, err := election.Campaign(f.ctx, &electionpb.CampaignRequest{Name: name, Lease: lease, Value: []byte(value)})
		if err != nil {
			f.Error(err)
		}
		return won
	}

	lease, other := f.longLease(), f.longLease()
	first := campaign(lease, "a").Leader
	leads("a")
	equal(f, "leader key", first.String(), (&electionpb.LeaderKey{
		Name: name, Key: fmt.Appendf(nil, "%s/%x", name, lease), Rev: f.all().Kvs[0].CreateRevision, Lease: lease}).String())
	equal(f, "a second campaign keeps the place", campaign(lease, "b").Leader.Rev, first.Rev)
	leads("b")
	next := make(chan *electionpb.CampaignResponse, 1)
	go func() { next <- campaign(other, "d") }()
	f.awaitKeys(2)
	_, err = election.Proclaim(f.ctx, &electionpb.ProclaimRequest{Leader: first, Value: []byte("c")})
	f.noError(err)
	leads("c")
	for range 2 {
		_, err = election.Resign(f.ctx, &electionpb.ResignRequest{Leader: first})
		f.noError(err)
	}
	second := <-next
	equal(f, "the header is that of the first write", second.Header.Revision, second.Leader.Rev)
	leads("d")

	_, err = election.Proclaim(f.ctx, &electionpb.ProclaimRequest{Leader: first})
	f.wantStatus(err, codes.Unknown, "election: not leader")
	_, err = election.Proclaim(f.ctx, &electionpb.ProclaimRequest{})
	f.wantStatus(err, codes.Unknown, `"leader" field must be provided`)
	_, err = election.Resign(f.ctx, &electionpb.ResignRequest{})
	f.wantStatus(err, codes.Unknown, `"leader" field must be provided`)
}

func deadCandidate(f *fixture) {
	f.skipForEtcd("etcd tells a candidate without a key that it leads")
	f.mustLock(f.longLease())
	lease, ended := f.longLease(), make(chan error, 1)
	go func() {
		_, err := electionpb.NewElectionClient(f.conn).Campaign(f.ctx, &electionpb.CampaignRequest{Name: []byte(f.key("l")), Lease: lease})
		ended <- err
	}()
	f.awaitKeys(2)
	f.revoke(lease)
	f.wantStatus(<-ended, codes.Unknown, "election: not leader")
}

func sharedLease(f *fixture) {
	f.skipForEtcd("in etcd, a cancelled call deletes the key of the other one")
	held, lease := f.mustLock(f.longLease()), f.longLease()
	ctx, cancel := context.WithCancel(f.ctx)
	first := f.lockLater(ctx, lease)
	second := make(chan error, 1)
	go func() {
		_, err := f.lock(f.ctx, lease)
		second <- err
	}()
	name := fmt.Sprintf("l/%x", lease)
	f.await("the second call writes the key", func() bool { return f.get(name).Kvs[0].Version == 2 })
	cancel()
	<-first
	f.noError(f.unlock(held.Key))
	f.noError(<-second)
	equal(f, "keys of the holder", f.get(name).Count, 1)
}

func deletedWaiter(f *fixture) {
	held, lease := f.mustLock(f.longLease()), f.longLease()
	waiter := f.lockLater(f.ctx, lease)
	key := f.key(fmt.Sprintf("l/%x", lease))
	_, err := f.client.Put(f.ctx, key, "", clientv3.WithIgnoreLease()) // as a second call does
	f.noError(err)
	f.noError(f.unlock([]byte(key)))
	f.noError(f.unlock(held.Key))
	f.wantStatus(<-waiter, codes.Unknown, "mutex: session is expired")
	equal(f, "keys", f.all().Count, 0)
}

func proclaimingWaiters(f *fixture) {
	election, name := electionpb.NewElectionClient(f.conn), []byte(f.key("l"))
	stand := func(ctx context.Context, lease int64, value string) <-chan error {
		ended := make(chan error, 1)
		go func() {
			_, err := election.Campaign(ctx, &electionpb.CampaignRequest{Name: name, Lease: lease, Value: []byte(value)})
			ended <- err
		}()
		f.await("the key has the value "+value, func() bool {
			found := f.get(fmt.Sprintf("l/%x", lease)).Kvs
			return len(found) == 1 && string(found[0].Value) == value
		})
		return ended
	}
	proclaim := func(lease int64, values ...string) (revision int64) {
		kv := f.get(fmt.Sprintf("l/%x", lease)).Kvs[0]
		for _, value := range values {
			answer, err := election.Proclaim(f.ctx, &electionpb.ProclaimRequest{Value: []byte(value),
				Leader: &electionpb.LeaderKey{Name: name, Key: kv.Key, Rev: kv.CreateRevision, Lease: lease}})
			f.noError(err)
			revision = answer.Header.Revision
		}
		return revision
	}
	held := f.mustLock(f.longLease())
	for _, compacts := range []bool{false, true} {
		ctx, cancel := context.WithCancel(f.ctx)
		lease := f.longLease()
		stand(ctx, lease, "a")
		if revision := proclaim(lease, "b", "a", "c"); compacts {
			_, err := f.client.Compact(f.ctx, revision)
			f.noError(err)
		}
		cancel()
		f.awaitKeys(1)
	}
	lease := f.longLease()
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	stand(ctx, lease, "first")
	winner := stand(f.ctx, lease, "old")
	if os.Getenv("ETCD") != "1" { // In etcd, a cancelled call deletes the key of the other one.
		f.await("the second call claims the key", func() bool { return f.get(fmt.Sprintf("l/%x", lease)).Kvs[0].Version == 3 })
		cancel()
	}
	proclaim(lease, "new")
	f.noError(f.unlock(held.Key))
	f.noError(<-winner)
	equal(f, "the winner's value", string(f.all().Kvs[0].Value), "new")
}

func boundedWaiters(f *fixture) {
	f.skipForEtcd("etcd has no limit")
	// Long names fill the memory for waiters with few calls.
	request := &electionpb.LeaderRequest{Name: []byte(f.key(strings.Repeat("n", 150_000)))}
	election := electionpb.NewElectionClient(f.conn)
	ctx, cancel := context.WithCancel(f.ctx)
	ended := make(chan error, 60)
	for range cap(ended) {
		observer, err := election.Observe(ctx, request)
		f.noError(err)
		go func() {
			_, err := observer.Recv()
			ended <- err
		}()
	}
	f.wantStatus(<-ended, codes.Unknown, "etcdserver: too many requests")
	cancel()
	f.await("the memory is free again", func() bool {
		_, err := lockpb.NewLockClient(f.conn).Lock(f.ctx, &lockpb.LockRequest{Name: request.Name, Lease: 12345})
		return status.Convert(err).Message() == "etcdserver: requested lease not found"
	})
}

func slowObserver(f *fixture) {
	conn := f.server.Conn(f.T, grpc.WithInitialWindowSize(65536))
	f.put("e/1", "first")
	observer, err := electionpb.NewElectionClient(conn).Observe(f.ctx, &electionpb.LeaderRequest{Name: []byte(f.key("e"))})
	f.noError(err)
	seen, err := observer.Recv()
	f.noError(err)
	for range 30 {
		f.put("e/1", strings.Repeat("v", 50_000))
	}
	f.put("e/1", "last")
	for string(seen.Kv.Value) != "last" {
		before := seen.Kv.ModRevision
		seen, err = observer.Recv()
		f.noError(err)
		equal(f, "values come in order", seen.Kv.ModRevision > before, true)
	}
}

// enableUsers turns authentication on. The user ann may read and write one prefix. Each password is the user's name.
func enableUsers(t *testing.T, client *clientv3.Client, prefix string) {
	t.Helper()
	ctx := harness.Context(t)
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"root", "ann"} {
		must(client.UserAdd(ctx, name, name))
		must(client.RoleAdd(ctx, name))
		must(client.UserGrantRole(ctx, name, name))
	}
	must(client.RoleGrantPermission(ctx, "ann", prefix, clientv3.GetPrefixRangeEnd(prefix), clientv3.PermissionType(clientv3.PermReadWrite)))
	must(client.AuthEnable(ctx))
}

// locksWithUsers leaves authentication on, so it is the last case.
func locksWithUsers(f *fixture) {
	leases, anonymous := []int64{f.longLease(), f.longLease(), f.longLease()}, f.ctx
	enableUsers(f.T, f.client, f.key("l/"))
	as := func(user string) context.Context {
		login, err := f.client.Authenticate(anonymous, user, user)
		f.noError(err)
		return metadata.AppendToOutgoingContext(anonymous, "token", login.Token)
	}
	f.ctx = as("root")
	ann := as("ann")
	_, err := f.lock(anonymous, leases[0])
	f.wantStatus(err, codes.Unknown, "etcdserver: user name is empty")
	_, err = f.lock(metadata.AppendToOutgoingContext(anonymous, "token", "unknown.1"), leases[0])
	f.wantStatus(err, codes.Unknown, "etcdserver: invalid auth token")
	_, err = lockpb.NewLockClient(f.conn).Lock(ann, &lockpb.LockRequest{Name: []byte("foreign"), Lease: leases[0]})
	f.wantStatus(err, codes.Unknown, "etcdserver: permission denied")
	held, err := f.lock(ann, leases[0])
	f.noError(err)

	f.skipForEtcd("with authentication, etcd leaves the key of a cancelled waiter")
	observer, err := electionpb.NewElectionClient(f.conn).Observe(ann, &electionpb.LeaderRequest{Name: []byte("foreign")})
	f.noError(err)
	_, err = observer.Recv()
	f.wantStatus(err, codes.Unknown, "etcdserver: permission denied")
	ctx, cancel := context.WithCancel(ann)
	cancelled := f.lockLater(ctx, leases[1])
	patient := f.lockLater(ann, leases[2])
	_, err = f.client.UserChangePassword(f.ctx, "ann", "new") // This ends her token.
	f.noError(err)
	cancel()
	<-cancelled
	f.awaitKeys(2)
	f.noError(f.unlock(held.Key))
	f.noError(<-patient)
}
