// Package access tests who may do what: a generated matrix beside a real etcd, and a named test for each published
// advisory of etcd and for each fast path of etcdpp. See README.md.
package access

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"etcdpp.test/interop/harness"
)

const (
	password     = "canary-7Qz9-password"
	secret       = "the secret of HS256\n"
	denied       = "etcdserver: permission denied"
	noUser       = "etcdserver: user name is empty"
	invalidToken = "etcdserver: invalid auth token"
	noEnd        = "\x00"

	read, write, readWrite = authpb.Permission_READ, authpb.Permission_WRITE, authpb.Permission_READWRITE
)

// must returns the value of a call that only prepares a test.
func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// refused checks the text of the error of a call: refused(t, denied)(kv.Range(…)).
func refused(t *testing.T, want string) func(any, error) {
	return func(_ any, err error) {
		t.Helper()
		if got := status.Convert(err).Message(); got != want {
			t.Errorf("the verdict is %q, want %q", got, want)
		}
	}
}

func allowed(t *testing.T) func(any, error) { return refused(t, "") }

func writeFile(t *testing.T, content []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func pemOf(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

var authority = harness.NewAuthority()

func jwtFlag(t *testing.T) string {
	return "--auth-token=jwt,sign-method=HS256,ttl=1h,priv-key=" + writeFile(t, []byte(secret))
}

func signed(claims jwt.MapClaims) string {
	return must(jwt.NewWithClaims(jwt.SigningMethodHS256, claims).SignedString([]byte(secret)))
}

// member has a plain client port, and one that demands a certificate.
type member struct {
	*harness.Server
	pb.KVClient
	pb.AuthClient
	pb.LeaseClient
	pb.ClusterClient
	pb.MaintenanceClient
	conn   *grpc.ClientConn
	secure string
}

func (m *member) connectAs(t *testing.T, certificate tls.Certificate) *grpc.ClientConn {
	conn := must(grpc.NewClient("passthrough:///"+m.secure, grpc.WithTransportCredentials(credentials.NewTLS(authority.Client(certificate)))))
	t.Cleanup(func() { conn.Close() })
	return conn
}

// cluster has its leader first.
type cluster struct {
	*member
	t       *testing.T
	members []*member
	nobody  context.Context
	root    context.Context
}

func newMember(t *testing.T, program string, options harness.Options) *member {
	m := &member{secure: fmt.Sprintf("%s:%d", harness.Loopback, harness.FreePorts(t).Client)}
	urls := fmt.Sprintf("--listen-client-urls=http://%s:%d,https://%s", harness.Loopback, options.Ports.Client, m.secure)
	// The member's own certificate names root, which must never give a client any rights.
	tlsFlags := must(authority.MemberFlags(t.TempDir(), "root", "--"))
	options.Flags = slices.Concat([]string{urls, "--bcrypt-cost=4", "--unsafe-no-fsync", "--strict-reconfig-check=false"}, tlsFlags, options.Flags)
	options.LogFile = filepath.Join(t.TempDir(), "log")
	m.Server = harness.New(t, program, options)
	m.conn = m.Conn(t)
	m.KVClient, m.AuthClient, m.LeaseClient = pb.NewKVClient(m.conn), pb.NewAuthClient(m.conn), pb.NewLeaseClient(m.conn)
	m.ClusterClient, m.MaintenanceClient = pb.NewClusterClient(m.conn), pb.NewMaintenanceClient(m.conn)
	return m
}

// startCluster starts one member for each program, without users.
func startCluster(t *testing.T, programs []string, flags ...string) *cluster {
	c := &cluster{t: t, nobody: t.Context(), root: t.Context()}
	if len(programs) > 1 {
		flags = append([]string{"--election-timeout=3000"}, flags...) // the leader shall stay on a busy machine
	}
	harness.StartCluster(t, programs, func(program string, options harness.Options) *harness.Server {
		options.Flags = flags
		m := newMember(t, program, options)
		c.members = append(c.members, m)
		return m.Server
	})
	for i, m := range c.members {
		if answer := must(m.Status(c.nobody, &pb.StatusRequest{})); answer.Leader == answer.Header.MemberId {
			c.members[0], c.members[i] = m, c.members[0]
		}
	}
	c.member = c.members[0]
	return c
}

// guarded starts members of the server under test, and turns authentication on.
func guarded(t *testing.T, size int, flags ...string) *cluster {
	c := startCluster(t, slices.Repeat([]string{harness.Subject(t)}, size), flags...)
	c.enable()
	return c
}

// addRoot turns authentication on, and does not log in.
func (c *cluster) addRoot() {
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: "root", Password: password}))
	must(c.UserGrantRole(c.root, &pb.AuthUserGrantRoleRequest{User: "root", Role: "root"}))
	must(c.AuthEnable(c.root, &pb.AuthEnableRequest{}))
}

func (c *cluster) enable() {
	c.addRoot()
	c.root = c.as("root")
	c.catchUp()
}

// catchUp returns when all members have applied everything.
func (c *cluster) catchUp() {
	for _, m := range c.members {
		must(m.MemberList(c.root, &pb.MemberListRequest{Linearizable: true}))
	}
}

func (c *cluster) token(user string) string {
	return must(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: user, Password: password})).Token
}

func (c *cluster) with(token string) context.Context {
	return metadata.AppendToOutgoingContext(c.nobody, "token", token)
}

func (c *cluster) as(user string) context.Context { return c.with(c.token(user)) }

func may(access authpb.Permission_Type, key, end string) *authpb.Permission {
	return &authpb.Permission{PermType: access, Key: []byte(key), RangeEnd: []byte(end)}
}

// addUser adds a user with a role of the same name, and logs in as it and, because a JWT is old now, as root.
func (c *cluster) addUser(name string, permissions ...*authpb.Permission) context.Context {
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: name, Password: password}))
	must(c.RoleAdd(c.root, &pb.AuthRoleAddRequest{Name: name}))
	must(c.UserGrantRole(c.root, &pb.AuthUserGrantRoleRequest{User: name, Role: name}))
	for _, permission := range permissions {
		must(c.RoleGrantPermission(c.root, &pb.AuthRoleGrantPermissionRequest{Name: name, Perm: permission}))
	}
	c.root = c.as("root")
	c.catchUp()
	return c.as(name)
}

func span(key, end string) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(end)}
}

func putOf(key string, lease int64) *pb.PutRequest {
	return &pb.PutRequest{Key: []byte(key), Value: []byte("value of " + key), Lease: lease}
}

// op wraps a request of the KV service for a transaction.
func op(request any) *pb.RequestOp {
	switch r := request.(type) {
	case *pb.RangeRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestRange{RequestRange: r}}
	case *pb.PutRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestPut{RequestPut: r}}
	case *pb.DeleteRangeRequest:
		return &pb.RequestOp{Request: &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: r}}
	}
	return &pb.RequestOp{Request: &pb.RequestOp_RequestTxn{RequestTxn: request.(*pb.TxnRequest)}}
}

// nested puts an operation or a comparison into a transaction, and that into `depth` further ones.
func nested(inner any, depth int, failure bool) *pb.TxnRequest {
	txn := &pb.TxnRequest{}
	if compare, is := inner.(*pb.Compare); is {
		txn.Compare = []*pb.Compare{compare}
	} else if failure {
		txn.Failure = []*pb.RequestOp{op(inner)}
	} else {
		txn.Success = []*pb.RequestOp{op(inner)}
	}
	if depth == 0 {
		return txn
	}
	return nested(txn, depth-1, failure)
}

// fill puts `count` keys that begin with `prefix`.
func (c *cluster) fill(prefix string, count, valueBytes int, lease int64) {
	txn := &pb.TxnRequest{}
	for i := range count {
		txn.Success = append(txn.Success, op(&pb.PutRequest{Key: fmt.Appendf(nil, "%s%06d", prefix, i), Value: make([]byte, valueBytes), Lease: lease}))
		if len(txn.Success) == 128 || len(txn.Success)*valueBytes >= 1<<19 || i == count-1 {
			must(c.Txn(c.root, txn))
			txn = &pb.TxnRequest{}
		}
	}
}

// watch creates a watcher, and returns its stream, and the reason if it was refused.
func (m *member) watch(ctx context.Context, key, end string) (pb.Watch_WatchClient, string) {
	stream := must(pb.NewWatchClient(m.conn).Watch(ctx))
	_ = stream.Send(watchOf(&pb.WatchCreateRequest{Key: []byte(key), RangeEnd: []byte(end)})) // Recv tells why
	return stream, must(stream.Recv()).CancelReason
}

func watchOf(create *pb.WatchCreateRequest) *pb.WatchRequest {
	return &pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}
}

func (m *member) renew(ctx context.Context, lease int64) (*pb.LeaseKeepAliveResponse, error) {
	stream := must(m.LeaseKeepAlive(ctx))
	_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: lease}) // Recv tells why
	_ = stream.CloseSend()
	return stream.Recv()
}

// send makes an HTTP request. `headers` are pairs of a name and a value.
func send(client *http.Client, method, url, body string, headers ...string) *http.Response {
	request := must(http.NewRequest(method, url, strings.NewReader(body)))
	for pair := range slices.Chunk(headers, 2) {
		if request.Header.Set(pair[0], pair[1]); pair[0] == "Host" {
			request.Host = pair[1]
		}
	}
	return must(client.Do(request))
}

// fetch is like send, and returns the status and the body: "200 {…}".
func fetch(client *http.Client, method, url, body string, headers ...string) string {
	answer := send(client, method, url, body, headers...)
	defer answer.Body.Close()
	return fmt.Sprint(answer.StatusCode, " ", string(must(io.ReadAll(answer.Body))))
}

var plain = &http.Client{Timeout: time.Minute}

func httpsAs(certificate tls.Certificate) *http.Client {
	return &http.Client{Timeout: time.Minute, Transport: &http.Transport{TLSClientConfig: authority.Client(certificate)}}
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is missing in: %.2000s", part, text)
		}
	}
}

func (m *member) wholeLog() string { return string(must(os.ReadFile(m.LogFile()))) }

// failedStart returns the last words of a member that must refuse to start, and must not crash.
func failedStart(t *testing.T, options harness.Options) string {
	t.Helper()
	err := harness.New(t, harness.Subject(t), options).Start()
	if err == nil {
		t.Fatal("the member has started")
	}
	contains(t, err.Error(), "ended before it was ready: exit status")
	return err.Error()
}
