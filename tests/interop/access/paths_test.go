package access

// One test for each path of etcdpp on which a request could go round the check of its caller.

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"etcdpp.test/interop/harness"
)

func TestPathSmallReadsOfManyCallersInOneBatch(t *testing.T) {
	c := guarded(t, 1)
	ann, bob := c.addUser("ann", may(read, "a", "b")), c.addUser("bob", may(read, "b", "c"))
	c.fill("a", 1, 10, 0)
	must(c.Put(c.root, &pb.PutRequest{Key: []byte("a-large"), Value: make([]byte, 100_000)}))
	var calls sync.WaitGroup
	for range 30 {
		for _, request := range []*pb.RangeRequest{span("a000000", ""), span("a-large", ""), {Key: []byte("a"), RangeEnd: []byte("b"), CountOnly: true}} {
			for who, want := range map[context.Context]string{ann: "", bob: denied, c.nobody: noUser} {
				calls.Go(func() { refused(t, want)(c.Range(who, request)) })
			}
		}
	}
	calls.Wait()
}

// everyRead makes each kind of read of [a, b) that has a reader of its own, and checks the verdict.
func everyRead(t *testing.T, ctx context.Context, m *member, want string, calls *sync.WaitGroup) {
	whole, sorted, one := span("a", "b"), span("a", "b"), span("a000000", "")
	sorted.SortTarget = pb.RangeRequest_VALUE
	for _, request := range []*pb.RangeRequest{one, whole, sorted} {
		calls.Go(func() { refused(t, want)(m.Range(ctx, request)) })
		calls.Go(func() { refused(t, want)(m.Txn(ctx, nested(request, 0, false))) })
		stream := must(m.RangeStream(ctx, request))
		calls.Go(func() { refused(t, want)(stream.Recv()) })
	}
	calls.Go(func() {
		// Without an operation, it would be serializable.
		refused(t, want)(m.Txn(ctx, &pb.TxnRequest{Compare: []*pb.Compare{{Key: whole.Key, RangeEnd: whole.RangeEnd}}, Success: []*pb.RequestOp{op(one)}}))
	})
}

func TestPathEveryKindOfReadIsJudgedAfterItsReadIndex(t *testing.T) {
	c := guarded(t, 3)
	ann, bob := c.addUser("ann", may(read, "a", "b")), c.addUser("bob", may(read, "a", "b"))
	c.fill("a", 5000, 10, 0)
	late := c.members[2]
	var calls sync.WaitGroup
	everyRead(t, ann, late, "", &calls)
	calls.Wait()

	// The reads wait in the socket of a follower that still believes in the old rights and tokens.
	must(0, late.Pause())
	must(c.UserRevokeRole(c.root, &pb.AuthUserRevokeRoleRequest{Name: "ann", Role: "ann"}))
	must(c.UserChangePassword(c.root, &pb.AuthUserChangePasswordRequest{Name: "bob", Password: password}))
	everyRead(t, ann, late, denied, &calls)
	everyRead(t, bob, late, invalidToken, &calls)
	newToken := c.as("bob")
	everyRead(t, newToken, late, "", &calls)
	calls.Go(func() {
		if _, reason := late.watch(newToken, "a", "b"); reason != "" {
			t.Errorf("a watch with a token that is ahead of the follower: %s", reason)
		}
	})
	must(0, late.Resume())
	calls.Wait()
	refused(t, invalidToken)(late.Range(c.with("abcdefghijklmnop.99999999999"), span("a", "")))
}

func TestPathChecksBeforeTheLogTellAndRaiseNothing(t *testing.T) {
	c := guarded(t, 1, "--quota-backend-bytes=21000000")
	ann := c.addUser("ann", may(readWrite, "own", ""))
	c.fill("big", 18, 1<<20, 0)
	huge := &pb.TxnRequest{Success: append(slices.Repeat([]*pb.RequestOp{op(span("big", "bih"))}, 127), op(putOf("own", 0)))}
	if _, err := c.Txn(c.root, huge); status.Code(err) != codes.ResourceExhausted {
		t.Errorf("root is not told the size of the answer: %v", err)
	}
	refused(t, denied)(c.Txn(ann, huge))

	c.fill("more", 1, 1<<20, 0)
	tooMuch := &pb.PutRequest{Key: []byte("foreign"), Value: make([]byte, 1400_000)}
	for who, want := range map[context.Context]string{ann: denied, c.nobody: noUser, c.with("bad"): invalidToken} {
		refused(t, want)(c.Put(who, tooMuch))
		refused(t, want)(c.Txn(who, nested(tooMuch, 1, false)))
	}
	if alarms := must(c.Alarm(c.root, &pb.AlarmRequest{})).Alarms; len(alarms) != 0 {
		t.Errorf("refused writes have raised %v", alarms)
	}
	refused(t, "etcdserver: mvcc: database space exceeded")(c.Put(c.root, tooMuch))
}

func TestPathLongReplyKeepsTheVerdictOfApply(t *testing.T) {
	c := guarded(t, 1, jwtFlag(t))
	c.addUser("ann", may(readWrite, "a", "b"))
	c.fill("a", 2000, 8000, 0)
	// The answer is larger than the buffers of the sockets, so most rows are read after the change of rights.
	answer := send(plain, "POST", c.ClientURL+"/v3/kv/deleterange", `{"key":"YQ==","range_end":"Yg==","prev_kv":true}`, "Authorization", c.token("ann"))
	defer answer.Body.Close()
	must(c.UserDelete(c.root, &pb.AuthUserDeleteRequest{Name: "ann"}))
	var deleted struct {
		Rows []struct{} `json:"prev_kvs"`
	}
	if err := json.Unmarshal(must(io.ReadAll(answer.Body)), &deleted); err != nil || len(deleted.Rows) != 2000 {
		t.Errorf("%d rows, %v", len(deleted.Rows), err)
	}
}

func TestPathWatchIsJudgedAtItsCreationOnly(t *testing.T) {
	c := guarded(t, 1)
	stream, reason := c.watch(c.addUser("ann", may(read, "k", "")), "k", "")
	if reason != "" {
		t.Fatal(reason)
	}
	must(c.UserChangePassword(c.root, &pb.AuthUserChangePasswordRequest{Name: "ann", Password: "other"}))
	must(0, stream.Send(watchOf(&pb.WatchCreateRequest{Key: []byte("k")})))
	contains(t, must(stream.Recv()).CancelReason, "code = Unauthenticated desc = "+invalidToken)
	must(c.Put(c.root, putOf("k", 0)))
	if events := must(stream.Recv()).Events; len(events) != 1 {
		t.Errorf("the first watcher has not outlived its token: %v", events)
	}
}

func TestPathLeasesWithManyKeysAtLeaderAndFollower(t *testing.T) {
	c := guarded(t, 2)
	ann := c.addUser("ann", may(readWrite, "a", "b"))
	must(c.LeaseGrant(ann, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}))
	c.fill("a1", 700, 1, 1)
	check := func(want string) {
		c.catchUp()
		for _, m := range c.members {
			refused(t, want)(m.renew(ann, 1))
			refused(t, want)(m.LeaseTimeToLive(ann, &pb.LeaseTimeToLiveRequest{ID: 1, Keys: true}))
			refused(t, want)(m.LeaseLeases(ann, &pb.LeaseLeasesRequest{}))
			refused(t, want)(m.Put(ann, putOf("a", 1)))
			allowed(t)(m.LeaseTimeToLive(ann, &pb.LeaseTimeToLiveRequest{ID: 1}))
			allowed(t)(m.renew(c.root, 1))
		}
	}
	check("")
	stream := must(c.members[1].LeaseKeepAlive(ann))
	must(0, stream.Send(&pb.LeaseKeepAliveRequest{ID: 1}))
	allowed(t)(stream.Recv())
	must(c.Put(c.root, putOf("foreign", 1)))
	c.fill("a2", 700, 1, 1)
	check(denied)
	must(0, stream.Send(&pb.LeaseKeepAliveRequest{ID: 1}))
	refused(t, denied)(stream.Recv())
	refused(t, denied)(c.LeaseRevoke(ann, &pb.LeaseRevokeRequest{ID: 1}))
}

func TestPathGatewayNeverHasTheIdentityOfACertificate(t *testing.T) {
	c := guarded(t, 1)
	root := authority.Issue("root")
	// Go sends no Accept header, and this older route passes the refusal of certificates with a name.
	contains(t, fetch(httpsAs(root), "POST", "https://"+c.secure+"/v3beta/kv/range", `{"key":"YQ=="}`), "400 ", noUser)
	kv := pb.NewKVClient(c.connectAs(t, root))
	allowed(t)(kv.Range(c.nobody, span("a", "")))
	refused(t, noUser)(kv.Range(metadata.AppendToOutgoingContext(c.nobody, "grpcgateway-accept", "*/*"), span("a", "")))
}

func TestPathPromotionThroughThePeerPort(t *testing.T) {
	c := guarded(t, 2)
	c.addUser("ann")
	ports := harness.FreePorts(t)
	url := fmt.Sprintf("http://%s:%d", harness.Loopback, ports.Peer)
	added := must(c.MemberAdd(c.root, &pb.MemberAddRequest{PeerURLs: []string{url}, IsLearner: true}))
	c.catchUp()
	initial := "learner=" + url
	for _, m := range added.Members {
		if m.Name != "" {
			initial += "," + m.Name + "=" + m.PeerURLs[0]
		}
	}
	learner := newMember(t, c.Binary, harness.Options{Name: "learner", Ports: ports, InitialCluster: initial, Flags: []string{"--initial-cluster-state=existing"}})
	must(0, learner.Start())
	allowed(t)(learner.Status(c.as("ann"), &pb.StatusRequest{}))

	promote := fmt.Sprint(c.PeerURL, "/members/promote/", added.Member.ID)
	contains(t, fetch(plain, "POST", promote, ""), "403 ", noUser)
	contains(t, fetch(plain, "POST", promote, "", "Authorization", "bad"), "401 ", invalidToken)
	contains(t, fetch(plain, "POST", promote, "", "Authorization", c.token("ann")), "403 ", denied)
	harness.Eventually(t, "root promotes the learner through a follower", func() bool {
		_, err := c.members[1].MemberPromote(c.root, &pb.MemberPromoteRequest{ID: added.Member.ID})
		return err == nil
	})
	for _, path := range []string{"/etcdpp/state-sums", "/raft/snapshot", "/members/promote/1", "/leases", "/members/hashkv"} {
		contains(t, fetch(plain, "GET", c.ClientURL+path, ""), "404 ")
	}
}

func TestPathUsersAndRolesAreListedToRootOnly(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann")
	c.addUser("bob")
	for who, want := range map[context.Context]string{c.root: "", ann: denied, c.nobody: noUser} {
		refused(t, want)(c.UserList(who, &pb.AuthUserListRequest{}))
		refused(t, want)(c.RoleList(who, &pb.AuthRoleListRequest{}))
		refused(t, want)(c.UserGet(who, &pb.AuthUserGetRequest{Name: "bob"}))
		refused(t, want)(c.RoleGet(who, &pb.AuthRoleGetRequest{Role: "bob"}))
	}
	allowed(t)(c.UserGet(ann, &pb.AuthUserGetRequest{Name: "ann"}))
	allowed(t)(c.RoleGet(ann, &pb.AuthRoleGetRequest{Role: "ann"}))
}

func TestPathOnlyExpiryActsAsRoot(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann", may(readWrite, "a", "b"))
	must(c.LeaseGrant(ann, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}))
	locks := v3lockpb.NewLockClient(c.conn)
	for who, want := range map[context.Context]string{ann: denied, c.nobody: noUser, c.with("bad"): invalidToken} {
		refused(t, want)(locks.Lock(who, &v3lockpb.LockRequest{Name: []byte("x"), Lease: 1}))
		refused(t, want)(locks.Unlock(who, &v3lockpb.UnlockRequest{Key: []byte("x")}))
	}
	harness.Eventually(t, "a key is put before its short lease ends", func() bool {
		_, err := c.Put(c.root, putOf("x", must(c.LeaseGrant(c.root, &pb.LeaseGrantRequest{TTL: 1})).ID))
		return err == nil
	})
	harness.Eventually(t, "the key expires", func() bool { return must(c.Range(c.root, span("x", ""))).Count == 0 })
}

func TestPathDebugVarsHideThePasswordOfDiscovery(t *testing.T) {
	c := guarded(t, 1, "--discovery-password", "first="+password, "-discovery-password="+password, "--discovery-user=ann:"+password)
	page := fetch(plain, "GET", c.ClientURL+"/debug/vars", "")
	contains(t, page, `"--discovery-password","***"`, `"-discovery-password=***"`, `"--discovery-user=ann:***"`)
	if strings.Contains(page+c.wholeLog(), password) {
		t.Error("the password is shown")
	}
}

func TestHealthNeedsNoUser(t *testing.T) {
	c := guarded(t, 1)
	for _, path := range []string{"/health", "/health?serializable=true", "/livez", "/readyz", "/version", "/metrics"} {
		if answer := fetch(plain, "GET", c.ClientURL+path, ""); !strings.HasPrefix(answer, "200 ") {
			t.Errorf("%s: %s", path, answer)
		}
	}
	allowed(t)(nil, c.conn.Invoke(c.with("bad"), "/grpc.health.v1.Health/Check", &pb.StatusRequest{}, &pb.DefragmentResponse{}, grpc.WaitForReady(true)))
}
