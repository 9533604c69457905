package access

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"etcdpp.test/interop/harness"
)

// caller has a token, a certificate, both or neither.
type caller struct {
	name   string
	token  string
	conns  []*grpc.ClientConn // for each member, if it has a certificate
	client *http.Client
}

// side is a cluster with the users, keys and leases of the matrix.
type side struct {
	*cluster
	callers  []caller
	requests []request
}

// apiMethods returns the methods of etcd's seven services, as in "KV/Range".
func apiMethods() map[string]protoreflect.MethodDescriptor {
	methods := map[string]protoreflect.MethodDescriptor{}
	protoregistry.GlobalFiles.RangeFiles(func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			service := file.Services().Get(i)
			for j := range service.Methods().Len() {
				if name := string(file.Package()); name == "etcdserverpb" || strings.HasPrefix(name, "v3") {
					methods[fmt.Sprint(service.Name(), "/", service.Methods().Get(j).Name())] = service.Methods().Get(j)
				}
			}
		}
		return true
	})
	return methods
}

var methods = apiMethods()

func allRequests(peerURL string) []request {
	return slices.Concat(keyRequests(), leaseRequests(), lockRequests(), adminRequests(peerURL))
}

func newSide(t *testing.T, program string, signedTokens bool) *side {
	flags := []string{"--auth-token-ttl=3600"}
	if signedTokens {
		flags = append(flags, jwtFlag(t))
	}
	c := startCluster(t, []string{program, program}, flags...)
	c.enable()
	s := &side{cluster: c, requests: allRequests(c.PeerURL)}
	c.addUser("no grant")
	c.addUser("reader", may(read, "k", ""))
	c.addUser("writer", may(write, "k", ""), may(write, "p/", "p0"))
	c.addUser("one key", may(readWrite, "k", ""))
	c.addUser("prefix", may(readWrite, "p/", "p0"))
	c.addUser("two ranges", may(readWrite, "c", "f"), may(readWrite, "f", "m"))
	c.addUser("reader from k", may(read, "k", noEnd))
	c.addUser("deleted", may(readWrite, noEnd, noEnd))
	deleted, oldRoot, oldPrefix := c.token("deleted"), c.token("root"), c.token("prefix")
	must(c.UserDelete(c.root, &pb.AuthUserDeleteRequest{Name: "deleted"}))
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: "keyless", Options: &authpb.UserAddOptions{NoPassword: true}}))
	must(c.UserGrantRole(c.root, &pb.AuthUserGrantRoleRequest{User: "keyless", Role: "prefix"}))
	c.root = c.as("root")

	add := func(name, token string) { s.callers = append(s.callers, caller{name, token, nil, plain}) }
	add("nobody", "")
	add("malformed token", "garbage")
	add("unknown token", "abcdefghijklmnop.1")
	add("token of a deleted user", deleted)
	add("root with an earlier token", oldRoot)
	add("prefix with an earlier token", oldPrefix)
	add("root as Bearer", "Bearer "+c.token("root"))
	for _, user := range []string{"no grant", "reader", "writer", "one key", "prefix", "two ranges", "reader from k", "root"} {
		add(user, c.token(user))
	}
	if signedTokens {
		now := must(c.AuthStatus(c.root, &pb.AuthStatusRequest{})).AuthRevision
		add("expired token", signed(jwt.MapClaims{"username": "root", "revision": now, "exp": 1}))
		add("prefix with a future revision", signed(jwt.MapClaims{"username": "prefix", "revision": now + 1}))
		add("prefix with revision 0", signed(jwt.MapClaims{"username": "prefix", "revision": 0}))
		add("token of an absent user", signed(jwt.MapClaims{"username": "absent", "revision": now}))
	}
	for _, certified := range [][2]string{{"keyless", ""}, {"root", ""}, {"absent", ""}, {"", ""}, {"root", "reader"}} {
		certificate := authority.Issue(certified[0])
		who := caller{name: "CN " + certified[0], client: httpsAs(certificate)}
		if certified[1] != "" {
			who.name, who.token = "token of "+certified[1]+" beside a certificate", c.token(certified[1])
		}
		for _, m := range c.members {
			who.conns = append(who.conns, m.connectAs(t, certificate))
		}
		s.callers = append(s.callers, who)
	}
	s.restore(true)
	return s
}

// restore puts the keys back as they were, and the leases too if asked.
func (s *side) restore(leases bool) {
	for id := int64(emptyLease); leases && id < absentLease; id++ {
		_, _ = s.LeaseGrant(s.root, &pb.LeaseGrantRequest{ID: id, TTL: 3600}) // most of them exist
	}
	must(s.DeleteRange(s.root, &pb.DeleteRangeRequest{Key: []byte(noEnd), RangeEnd: []byte(noEnd)}))
	txn := &pb.TxnRequest{}
	for _, put := range []*pb.PutRequest{
		putOf("d", 0), putOf("k", 0), putOf("k2", 0), putOf("p/a", 0), putOf("x", 0),
		putOf("p/leased", foreignLease), putOf("p/own", prefixLease), putOf("y", foreignLease),
	} {
		txn.Success = append(txn.Success, op(put))
	}
	must(s.Txn(s.root, txn))
	s.catchUp()
}

// trial is one case of the matrix, by its positions in the lists of a side.
type trial struct {
	request, caller, member int
	json                    bool
}

// outcome is the verdict, such as "7 etcdserver: permission denied", or the first response.
type outcome struct {
	refusal  string
	response proto.Message
}

func (s *side) run(c trial) outcome {
	r, who, m := s.requests[c.request], s.callers[c.caller], s.members[c.member]
	method := methods[r.method]
	response := must(protoregistry.GlobalTypes.FindMessageByName(method.Output().FullName())).New().Interface()
	if c.json {
		url := m.ClientURL
		if who.conns != nil {
			url = "https://" + m.secure
		}
		return overJSON(who, url+"/v3/"+r.route, r.message, response, method.IsStreamingServer())
	}
	ctx, cancel := context.WithTimeout(s.nobody, time.Minute)
	defer cancel()
	if strings.HasPrefix(who.token, "Bearer ") {
		ctx = metadata.AppendToOutgoingContext(ctx, "authorization", who.token)
	} else if who.token != "" {
		ctx = metadata.AppendToOutgoingContext(ctx, "token", who.token)
	}
	conn := m.conn
	if who.conns != nil {
		conn = who.conns[c.member]
	}
	kind := &grpc.StreamDesc{ServerStreams: method.IsStreamingServer(), ClientStreams: method.IsStreamingClient()}
	stream := must(conn.NewStream(ctx, kind, fmt.Sprint("/", method.Parent().FullName(), "/", method.Name())))
	_ = stream.SendMsg(r.message) // RecvMsg tells why
	if err := stream.RecvMsg(response); err == io.EOF {
		return outcome{refusal: "no response"}
	} else if err != nil {
		return outcome{refusal: fmt.Sprint(int(status.Code(err)), " ", status.Convert(err).Message())}
	}
	return outcome{response: response}
}

func overJSON(who caller, url string, message, response proto.Message, streams bool) outcome {
	// Without this header, etcd may take the name of its own certificate for the user. etcdpp has named tests for that.
	headers := []string{"Accept", "*/*"}
	if who.token != "" {
		headers = append(headers, "Authorization", who.token)
	}
	answer := send(who.client, "POST", url, string(must(protojson.Marshal(message))), headers...)
	defer answer.Body.Close()
	line, _ := bufio.NewReader(answer.Body).ReadBytes('\n') // the last line has no end
	type failure struct {
		Code    int
		Message string
	}
	var body struct {
		failure
		Error  failure
		Result json.RawMessage
	}
	if len(line) == 0 {
		return outcome{refusal: "no response"}
	}
	if json.Unmarshal(line, &body) != nil {
		return outcome{refusal: fmt.Sprint("HTTP ", answer.StatusCode, " ", string(line))}
	}
	if why := cmp.Or(body.Error, body.failure); why.Code != 0 {
		return outcome{refusal: fmt.Sprint(why.Code, " ", why.Message, "; HTTP ", answer.StatusCode)}
	}
	if streams {
		line = body.Result
	}
	if err := protojson.Unmarshal(line, response); err != nil {
		return outcome{refusal: err.Error()}
	}
	return outcome{response: response}
}

// String leaves out what differs between two clusters, and keeps all that tells of keys, users and roles.
func (o outcome) String() string {
	switch r := o.response.(type) {
	case nil:
		return o.refusal
	case *pb.StatusResponse, *pb.MemberListResponse, *pb.HashResponse, *pb.SnapshotResponse, *pb.AuthenticateResponse:
		return "allowed"
	case *pb.LeaseTimeToLiveResponse:
		r.TTL = min(r.TTL, 1)
		slices.SortFunc(r.Keys, bytes.Compare)
	case *pb.LeaseLeasesResponse:
		slices.SortFunc(r.Leases, func(a, b *pb.LeaseStatus) int { return cmp.Compare(a.ID, b.ID) })
	case *pb.RangeStreamResponse:
		r.RangeResponse.Header = nil
	case *pb.WatchResponse:
		if r.Canceled {
			return "watch refused: " + r.CancelReason
		}
	}
	if header := o.response.ProtoReflect().Descriptor().Fields().ByName("header"); header != nil {
		o.response.ProtoReflect().Clear(header)
	}
	return "allowed " + string(must(protojson.Marshal(o.response)))
}

// documented returns etcdpp's verdict where docs/COMPATIBILITY.md says that it is not etcd's, or nothing.
func (s *side) documented(c trial) string {
	if s.requests[c.request].method == "Cluster/MemberPromote" && s.callers[c.caller].name == "CN root" && c.member != 0 && !c.json {
		return "9 etcdserver: not leader; a user that is known only by its certificate must ask the leader to promote a member"
	}
	return ""
}

// expected returns what etcdpp must answer, by asking this side, which is etcd.
func (s *side) expected(c trial) string {
	if known := s.documented(c); known != "" {
		return known
	}
	verdict := s.run(c).String()
	if s.requests[c.request].method == "Election/Observe" && verdict == "no response" {
		// etcd ends a refused Observe with OK. etcdpp tells the reason, as both do for Leader.
		c.request = slices.IndexFunc(s.requests, func(r request) bool { return r.method == "Election/Leader" })
		return s.run(c).String()
	}
	return verdict
}

// winsWithALaterRevision is the one case in which etcdpp allows more. Both apply the write of such a Campaign. etcd then
// fails in a read that etcdpp does not need.
func (s *side) winsWithALaterRevision(c trial, got, want string) bool {
	return s.requests[c.request].method == "Election/Campaign" && s.callers[c.caller].name == "prefix with a future revision" &&
		strings.HasPrefix(got, "allowed") && strings.Contains(want, "revision of auth store is old")
}

// trials returns all cases in a random order, in which each method comes up as long as it has cases left. Those that
// name keys have many, and come up more often.
func (s *side) trials(random *rand.Rand) (all []trial) {
	byMethod := map[string][]trial{}
	for r, request := range s.requests {
		for c, who := range s.callers {
			if request.method == "Auth/AuthDisable" && (strings.HasPrefix(who.name, "root") || who.name == "CN root") {
				continue // this would end the matrix; tokens_test.go has it
			}
			for m := range s.members {
				byMethod[request.method] = append(byMethod[request.method], trial{r, c, m, false})
				if request.route != "" {
					byMethod[request.method] = append(byMethod[request.method], trial{r, c, m, true})
				}
			}
		}
	}
	names := slices.Sorted(maps.Keys(byMethod))
	for _, name := range names {
		list := byMethod[name]
		random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	}
	for before := -1; before != len(all); {
		before = len(all)
		for _, name := range names {
			share := map[string]int{"KV/Txn": 30, "KV/Range": 6, "KV/Put": 4, "KV/DeleteRange": 4, "Watch/Watch": 4, "KV/RangeStream": 2}[name]
			taken := min(max(share, 1), len(byMethod[name]))
			all, byMethod[name] = append(all, byMethod[name][:taken]...), byMethod[name][taken:]
		}
	}
	return all
}

func TestMatrixHasEveryMethod(t *testing.T) {
	requests := allRequests("")
	for name := range methods {
		if !slices.ContainsFunc(requests, func(r request) bool { return r.method == name }) {
			t.Errorf("the matrix has no request for %s", name)
		}
	}
	if len(methods) != 49 {
		t.Errorf("etcd has %d methods, want 49", len(methods))
	}
}

func TestMatrix(t *testing.T) {
	for i, tokens := range []string{"simple", "jwt"} {
		t.Run(tokens, func(t *testing.T) {
			seed := harness.IntEnv(t, "ACCESS_SEED", 1)
			theirs, ours := newSide(t, harness.Reference(t), tokens == "jwt"), newSide(t, harness.Subject(t), tokens == "jwt")
			trials := ours.trials(rand.New(rand.NewPCG(uint64(seed), uint64(i))))
			possible := len(trials)
			trials = trials[:min(possible, int(harness.IntEnv(t, "ACCESS_CASES", 600)/2))]
			allowed, differing := 0, 0
			for _, c := range trials {
				r, want := ours.requests[c.request], theirs.expected(c)
				got := ours.run(c).String()
				if ours.winsWithALaterRevision(c, got, want) {
					want = got
				}
				if got != want {
					t.Errorf("%s {%v} by %q at member %d, JSON %v:\n  etcdpp: %s\n  want:   %s", r.method, r.message, ours.callers[c.caller].name, c.member, c.json, got, want)
					if differing++; differing == 20 {
						t.FailNow()
					}
				}
				if strings.HasPrefix(r.method, "Cluster/") {
					// Raft drops a change of members while the leader has not applied the last one, even a refused one.
					theirs.catchUp()
					ours.catchUp()
				}
				if !strings.HasPrefix(got, "allowed") && !strings.HasPrefix(want, "allowed") {
					continue
				}
				allowed++
				if slices.Contains([]string{"KV/Put", "KV/DeleteRange", "KV/Txn", "Lease/LeaseRevoke", "Lock/Lock", "Election/Campaign"}, r.method) {
					theirs.restore(r.method == "Lease/LeaseRevoke")
					ours.restore(r.method == "Lease/LeaseRevoke")
				}
			}
			t.Logf("seed %d: %d of %d cases, %d allowed, %d differ", seed, len(trials), possible, allowed, differing)
			if allowed < len(trials)/20 {
				t.Error("hardly anything was allowed, so the users of the matrix are broken")
			}
		})
	}
}
