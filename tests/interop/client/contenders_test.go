package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	lockpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

const (
	contenders = 50
	lockName   = "locks/one"
	// No lease expires during the test, so a key that is gone has been deleted, and one that is left stays.
	leaseSeconds = 3600
)

// arena is three members with TLS and authentication, and a client of each that has logged in with a password.
type arena struct {
	*testing.T
	members []*harness.Server
	clients []*clientv3.Client
}

// TestFiftyContenders lets fifty clients contend for one lock while leaders are killed. LOCK_KILLS says how many.
func TestFiftyContenders(t *testing.T) {
	if os.Getenv("ETCD") == "1" {
		t.Skip("SKIPPED: with authentication, etcd leaves the key of a cancelled waiter")
	}
	a := newArena(t)
	kills := int(harness.IntEnv(t, "LOCK_KILLS", 3))
	a.neverTwoHolders(kills)
	for range (kills + 2) / 3 {
		a.noKeyOfCancelledWaiters()
	}
}

func newArena(t *testing.T) *arena {
	a := &arena{T: t}
	a.members = harness.StartCluster(t, slices.Repeat([]string{harness.Subject(t)}, 3), func(program string, options harness.Options) *harness.Server {
		url := fmt.Sprintf("https://127.0.0.1:%d", options.Ports.Client)
		options.Flags = []string{"--listen-client-urls", url, "--advertise-client-urls", url, "--auto-tls", "--bcrypt-cost=4"}
		return harness.New(t, program, options).ExpectNoClientWarnings(t)
	})
	enableUsers(t, a.connect(a.members[0], ""), "locks/")
	for _, member := range a.members {
		a.clients = append(a.clients, a.connect(member, "ann"))
	}
	return a
}

func (a *arena) connect(member *harness.Server, user string) *clientv3.Client {
	soon := backoff.Config{BaseDelay: 50 * time.Millisecond, Multiplier: 1, MaxDelay: 50 * time.Millisecond}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{"https://" + member.Endpoint()}, Username: user, Password: user,
		TLS:         &tls.Config{InsecureSkipVerify: true}, // The member has made its own certificate.
		DialOptions: []grpc.DialOption{grpc.WithConnectParams(grpc.ConnectParams{Backoff: soon, MinConnectTimeout: harness.CallTimeout})},
		DialTimeout: harness.CallTimeout, Logger: zap.NewNop()})
	if err != nil {
		a.Fatal(err)
	}
	a.Cleanup(func() { client.Close() })
	return client
}

func (a *arena) anyClient() *clientv3.Client { return a.clients[rand.IntN(len(a.clients))] }

func (a *arena) grant() clientv3.LeaseID {
	return harness.Retry(a.anyClient, func(ctx context.Context, c *clientv3.Client) (*clientv3.LeaseGrantResponse, error) {
		return c.Grant(ctx, leaseSeconds)
	}).ID
}

func (a *arena) revoke(lease clientv3.LeaseID) {
	harness.Retry(a.anyClient, func(ctx context.Context, c *clientv3.Client) (any, error) {
		if _, err := c.Revoke(ctx, lease); err != nil && !strings.Contains(err.Error(), "lease not found") {
			return nil, err
		}
		return nil, nil
	})
}

// queue has the keys of the lock, the oldest first.
func (a *arena) queue() *clientv3.GetResponse {
	return harness.Retry(a.anyClient, func(ctx context.Context, c *clientv3.Client) (*clientv3.GetResponse, error) {
		return c.Get(ctx, lockName+"/", clientv3.WithPrefix(), clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend))
	})
}

func (a *arena) await(what string, happened func() bool) {
	for deadline := time.Now().Add(2 * time.Minute); !happened(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			a.Fatalf("this did not happen: %s; the queue is %v", what, a.queue().Kvs)
		}
	}
}

func (a *arena) leader() int {
	leader := -1
	a.await("a member leads", func() bool {
		for i, client := range a.clients {
			ctx, cancel := context.WithTimeout(context.Background(), harness.CallTimeout)
			status, err := client.Status(ctx, client.Endpoints()[0])
			cancel()
			if err == nil && status.Leader == status.Header.MemberId {
				leader = i
			}
		}
		return leader >= 0
	})
	return leader
}

// restart also waits for the member's client to reconnect. A client that is closed during its handshake causes a warning.
func (a *arena) restart(member int) {
	if err := a.members[member].Start(); err != nil {
		a.Fatal(err)
	}
	harness.Retry(func() *clientv3.Client { return a.clients[member] }, func(ctx context.Context, c *clientv3.Client) (any, error) {
		return c.Get(ctx, lockName, clientv3.WithSerializable())
	})
}

func lockByService(ctx context.Context, client *clientv3.Client, lease clientv3.LeaseID) error {
	_, err := lockpb.NewLockClient(client.ActiveConnection()).Lock(ctx, &lockpb.LockRequest{Name: []byte(lockName), Lease: int64(lease)})
	if err != nil && strings.Contains(err.Error(), "invalid auth token") {
		_, _ = client.Get(ctx, lockName) // The client logs in again only after an error with the right code.
	}
	return err
}

func lockByMutex(ctx context.Context, client *clientv3.Client, lease clientv3.LeaseID) error {
	session, err := concurrency.NewSession(client, concurrency.WithLease(lease))
	if err != nil {
		return err
	}
	defer session.Orphan()
	return concurrency.NewMutex(session, lockName).Lock(ctx)
}

// neverTwoHolders mixes the service with Go's mutex. The users of the service are impatient: they cancel their calls, and
// ask again at once with the same lease at any member.
func (a *arena) neverTwoHolders(kills int) {
	var holders, turns, failures atomic.Int64
	hold := func(lease clientv3.LeaseID) {
		if holders.Add(1) != 1 {
			a.Error("two contenders hold the lock")
		}
		if queue := a.queue().Kvs; len(queue) == 0 || queue[0].Lease != int64(lease) {
			a.Errorf("the holder %x is not the first of %v", lease, queue)
		}
		holders.Add(-1)
		turns.Add(1)
	}
	running, stop := context.WithCancel(context.Background())
	var all sync.WaitGroup
	for n := range contenders {
		all.Go(func() {
			for running.Err() == nil {
				lease := a.grant()
				if n%3 == 0 {
					if lockByMutex(running, a.clients[rand.IntN(3)], lease) == nil {
						hold(lease)
					}
				} else {
					for running.Err() == nil {
						ctx, cancel := context.WithTimeout(running, time.Duration(1<<rand.IntN(14))*time.Millisecond)
						err := lockByService(ctx, a.clients[rand.IntN(3)], lease)
						if err == nil {
							hold(lease)
						} else if ctx.Err() == nil {
							time.Sleep(50 * time.Millisecond) // The member is down.
						}
						cancel()
						if err == nil {
							break
						}
						failures.Add(1)
					}
				}
				a.revoke(lease)
			}
		})
	}
	progress := func() {
		goal := turns.Load() + contenders/2
		a.await("the lock goes round", func() bool { return turns.Load() >= goal })
	}
	defer all.Wait()
	defer stop()
	for range kills {
		progress()
		leader := a.leader()
		a.members[leader].Kill()
		a.restart(leader)
	}
	progress()
	a.Logf("%d holders and %d cancelled or failed calls through %d killed leaders", turns.Load(), failures.Load(), kills)
}

// noKeyOfCancelledWaiters cancels waiters at the moment of the leader's death. Those of the leader itself first ask again at
// another member.
func (a *arena) noKeyOfCancelledWaiters() {
	holder, leader := a.grant(), a.leader()
	harness.Retry(a.anyClient, func(ctx context.Context, c *clientv3.Client) (any, error) { return nil, lockByService(ctx, c, holder) })
	atFollowers, cancelAtFollowers := context.WithCancel(context.Background())
	atLeader, cancelAtLeader := context.WithCancel(context.Background())
	defer cancelAtFollowers()
	defer cancelAtLeader()
	moved := map[int64]bool{}
	for n := range contenders - 1 {
		lease, member, ctx := a.grant(), n%3, atFollowers
		if member == leader {
			ctx, moved[int64(lease)] = atLeader, true
		}
		go func() {
			for ctx.Err() == nil {
				if lockByService(ctx, a.clients[member], lease) == nil {
					a.Error("a waiter got the lock from its holder")
				}
				if ctx == atLeader && !a.members[leader].Running() {
					member = (leader + 1) % 3
				}
				time.Sleep(20 * time.Millisecond)
			}
		}()
	}
	a.await("all wait", func() bool { return a.queue().Count == contenders })
	killedAt := a.queue().Header.Revision
	a.members[leader].Kill()
	cancelAtFollowers()
	a.await("only the waiters of the dead leader are left, and have asked again", func() bool {
		waiters := a.queue().Kvs[1:]
		for _, kv := range waiters {
			if !moved[kv.Lease] || kv.ModRevision <= killedAt {
				return false
			}
		}
		return len(waiters) == len(moved)
	})
	cancelAtLeader()
	a.restart(leader)
	a.await("only the holder is left", func() bool { return a.queue().Count == 1 })
	a.revoke(holder)
}
