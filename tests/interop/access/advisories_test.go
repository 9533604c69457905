package access

// One test for each published advisory of etcd that a member can show. README.md names the tests of the others.

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/gorilla/websocket"
	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/grpc/status"

	"etcdpp.test/interop/harness"
)

const putJSON = `{"key":"aw==","value":"dg=="}`

func TestCVE_2018_1098_AnotherOriginNeitherWritesNorReads(t *testing.T) {
	c := guarded(t, 1, "--cors=http://friend.test:80")
	answer := send(plain, "POST", c.ClientURL+"/v3/kv/put", putJSON, "Origin", "http://other.test", "Content-Type", "text/plain", "Cookie", "token="+c.token("root"))
	defer answer.Body.Close()
	if answer.StatusCode != 400 || answer.Header.Get("Access-Control-Allow-Origin") != "" {
		t.Errorf("%s %v", answer.Status, answer.Header)
	}
}

func TestCVE_2018_1099_AnotherHostIsRefused(t *testing.T) {
	c := guarded(t, 1, "--host-whitelist="+harness.Loopback)
	contains(t, fetch(plain, "POST", c.ClientURL+"/v3/kv/put", putJSON, "Authorization", c.token("root"), "Host", "other.test"), "421 ")
	contains(t, fetch(plain, "POST", c.ClientURL+"/v3/kv/put", putJSON, "Authorization", c.token("root")), "200 ")
}

func TestCVE_2018_16886_TheGatewayLendsNobodyTheNameOfTheMember(t *testing.T) {
	c := guarded(t, 1)
	url := "https://" + c.secure + "/v3/kv/put"
	contains(t, fetch(plain, "POST", c.ClientURL+"/v3/kv/put", putJSON), "400 ", noUser)
	contains(t, fetch(httpsAs(authority.Issue("")), "POST", url, putJSON), "400 ", noUser)
	contains(t, fetch(httpsAs(authority.Issue("root")), "POST", url, putJSON), "400 CommonName of client")
}

// stoppedMember returns the data directory of a member that has run, and its log.
func stoppedMember(t *testing.T) (directory, log string) {
	s := harness.Start(t, harness.Subject(t), harness.Options{})
	must(0, s.Stop())
	return s.DataDir, filepath.Join(s.DataDir, "member", "wal")
}

func TestCVE_2020_15106_AHugeRecordInTheLogIsNoCrash(t *testing.T) {
	directory, log := stoppedMember(t)
	segment := must(os.OpenFile(must(filepath.Glob(log + "/*.wal"))[0], os.O_WRONLY, 0))
	must(segment.Write(binary.LittleEndian.AppendUint64(nil, 1<<50)))
	must(0, segment.Close())
	contains(t, failedStart(t, harness.Options{DataDir: directory}), "wal")
}

func TestCVE_2020_15112_AGapInTheLogIsNoCrash(t *testing.T) {
	directory, log := stoppedMember(t)
	w := must(wal.Open(zap.NewNop(), log, &walpb.Snapshot{}))
	_, state, _, err := w.ReadAll()
	must(0, err)
	must(0, w.Save(state, []*raftpb.Entry{{Term: state.Term, Index: new(uint64(1 << 40))}}))
	must(0, w.Close())
	contains(t, failedStart(t, harness.Options{DataDir: directory}), "wal")
}

func TestCVE_2020_15113_AnOpenDataDirectoryGetsAWarning(t *testing.T) {
	directory := t.TempDir()
	must(0, os.Chmod(directory, 0o777))
	m := newMember(t, harness.Subject(t), harness.Options{DataDir: directory, Ports: harness.FreePorts(t)})
	must(0, m.Start())
	contains(t, m.wholeLog(), "check file permission", "chmod 700")
	if mode := must(os.Stat(filepath.Join(directory, "member"))).Mode().Perm(); mode != 0o700 {
		t.Errorf("what the member has made has mode %o", mode)
	}
}

// As in etcd, a password may be short; docs/operations/security.md says so. A user without one must still not log in.
func TestCVE_2020_15115_AnEmptyPasswordIsNotNoPassword(t *testing.T) {
	c := guarded(t, 1)
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: "empty"}))
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: "none", Options: &authpb.UserAddOptions{NoPassword: true}}))
	allowed(t)(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "empty"}))
	refused(t, loginFailed)(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "empty", Password: "x"}))
	refused(t, "auth: authentication failed, password was given for no password user")(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: "none"}))
}

func TestGHSA_528j_CVE_2021_28235_PR_20941_NoPasswordOrTokenIsShownOrStored(t *testing.T) {
	for _, flag := range []string{"--auth-token=simple", jwtFlag(t)} {
		extra := t.TempDir()
		c := guarded(t, 1, flag, "--log-level=debug", "--metrics=extensive", "--wal-archive="+extra+"/archive", "--audit-log="+extra+"/audit")
		shown := ""
		note := func(_ any, err error) { shown += status.Convert(err).Message() + "\n" }
		for _, who := range []context.Context{c.root, c.nobody} {
			for _, word := range []string{password, strings.Repeat(password, 5), password + "\x00"} {
				note(c.UserAdd(who, &pb.AuthUserAddRequest{Name: "ann", Password: word}))
				note(c.UserAdd(who, &pb.AuthUserAddRequest{Name: "none", Password: word, HashedPassword: word, Options: &authpb.UserAddOptions{NoPassword: true}}))
				for _, name := range []string{"ann", "none", "absent"} {
					note(c.UserChangePassword(who, &pb.AuthUserChangePasswordRequest{Name: name, Password: word}))
					note(c.Authenticate(who, &pb.AuthenticateRequest{Name: name, Password: word}))
				}
			}
		}
		token := c.token("root")
		for _, path := range []string{"user/add", "user/changepw", "authenticate"} {
			for _, body := range []string{`{"name":"bob","password":"%s"}`, `{"name":"absent","password":"%s"`} {
				shown += fetch(plain, "POST", c.ClientURL+"/v3/auth/"+path, fmt.Sprintf(body, password), "Authorization", token)
			}
		}
		note(c.Put(c.with(token+"x"), putOf("k", 0)))
		note(c.Put(c.with(password), putOf("k", 0)))
		for _, path := range []string{"/metrics", "/debug/vars", "/health", "/readyz?verbose", "/version"} {
			shown += fetch(plain, "GET", c.ClientURL+path, "", "Authorization", token)
		}
		must(0, c.Stop())
		shown += c.wholeLog() + string(must(os.ReadFile(extra+"/audit")))
		if secretPart := token[:strings.LastIndex(token, ".")]; strings.Contains(shown, password) || strings.Contains(shown, secretPart) {
			t.Errorf("%s: an error, a page or a log has the password or the token", flag)
		}
		hashes := 0
		for _, folder := range []string{c.DataDir, extra} {
			must(0, filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
				if err == nil && entry.Type().IsRegular() {
					content := must(os.ReadFile(path))
					if strings.HasSuffix(path, ".zst") {
						content = must(exec.Command("zstd", "-dc", path).Output())
					}
					if hashes += bytes.Count(content, []byte("$2a$04$")); bytes.Contains(content, []byte(password)) {
						t.Errorf("%s has the password", path)
					}
				}
				return err
			}))
		}
		if hashes == 0 {
			t.Error("the files that were searched have no users")
		}
	}
}

func TestGHSA_9gp7_ABadSizeFromDiscoveryIsNoCrash(t *testing.T) {
	registry := harness.Start(t, harness.Subject(t), harness.Options{})
	for _, size := range []string{"-1", "0", "99999999999999999999", "text"} {
		must(registry.Client(t).Put(t.Context(), "/_etcd/registry/token/_config/size", size))
		// The harness always names a cluster, which excludes discovery.
		ports := harness.FreePorts(t)
		client, peer := fmt.Sprintf("http://%s:%d", harness.Loopback, ports.Client), fmt.Sprintf("http://%s:%d", harness.Loopback, ports.Peer)
		command := exec.CommandContext(harness.Context(t), registry.Binary, "--data-dir", t.TempDir(), "--listen-client-urls", client, "--advertise-client-urls", client,
			"--listen-peer-urls", peer, "--discovery-token=token", "--discovery-endpoints", registry.ClientURL)
		log, err := command.CombinedOutput()
		contains(t, fmt.Sprint(err, " ", string(log)), "exit status 1 ", "size key is bad")
	}
}

func TestGHSA_5x4g_WeakCiphersAreRefused(t *testing.T) {
	c := guarded(t, 1)
	handshake := func(version, suite uint16) error {
		config := authority.Client(authority.Issue("ann"))
		config.MinVersion, config.MaxVersion, config.CipherSuites = version, version, []uint16{suite}
		conn, err := tls.Dial("tcp", c.secure, config)
		if err == nil {
			conn.Close()
		}
		return err
	}
	must(0, handshake(tls.VersionTLS12, tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256))
	for _, suite := range tls.InsecureCipherSuites() {
		if handshake(tls.VersionTLS12, suite.ID) == nil {
			t.Errorf("%s is accepted", suite.Name)
		}
	}
	if handshake(tls.VersionTLS11, tls.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA) == nil {
		t.Error("TLS 1.1 is accepted")
	}
}

func TestGHSA_pm3m_ANegativeRetentionEndsTheStart(t *testing.T) {
	for _, retention := range []string{"-1", "-1h", "NaN"} {
		contains(t, failedStart(t, harness.Options{Flags: []string{"--auto-compaction-retention=" + retention}}), "etention")
	}
}

func TestGHSA_vjg6_AFailedLoginIsLoggedWithItsReason(t *testing.T) {
	c := guarded(t, 1)
	must(c.UserAdd(c.root, &pb.AuthUserAddRequest{Name: "none", Options: &authpb.UserAddOptions{NoPassword: true}}))
	for name, reason := range map[string]string{"root": loginFailed, "none": "auth: authentication failed, password was given for no password user"} {
		refused(t, reason)(c.Authenticate(c.nobody, &pb.AuthenticateRequest{Name: name, Password: "wrong"}))
		harness.Eventually(t, "the log has the failure", func() bool { return strings.Contains(c.wholeLog(), `"error":"`+reason) })
		contains(t, c.wholeLog(), `"msg":"invalid authentication was requested","user":"`+name+`","remote":"127.0.0.1:`)
	}
}

func TestCVE_2023_32082_TimeToLiveTellsNoForeignKeys(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann", may(write, "k", ""))
	must(c.LeaseGrant(ann, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}))
	must(c.Put(ann, putOf("k", 1)))
	refused(t, denied)(c.LeaseTimeToLive(ann, &pb.LeaseTimeToLiveRequest{ID: 1, Keys: true}))
}

func TestPR_15677_AJWTWithoutItsClaimsIsInvalid(t *testing.T) {
	c := guarded(t, 1, jwtFlag(t))
	for _, claims := range []jwt.MapClaims{{}, {"username": "root"}, {"revision": 3}, {"username": 1, "revision": 3}, {"username": "root", "revision": "3"}} {
		refused(t, invalidToken)(c.Put(c.with(signed(claims)), putOf("k", 0)))
	}
	allowed(t)(c.Put(c.with(signed(jwt.MapClaims{"username": "root", "revision": 3})), putOf("k", 0)))
}

func TestPR_15621_AnEmptyRangeCannotBeGranted(t *testing.T) {
	c := guarded(t, 1)
	c.addUser("ann")
	for _, form := range [][2]string{{"", ""}, {"", "a"}, {"a", "a"}, {"b", "a"}} {
		refused(t, "etcdserver: invalid auth management")(c.RoleGrantPermission(c.root, &pb.AuthRoleGrantPermissionRequest{Name: "ann", Perm: may(read, form[0], form[1])}))
	}
}

func TestCVE_2023_47108_UnknownMethodsMakeNoSeries(t *testing.T) {
	c := guarded(t, 1, "--metrics=extensive")
	for i := range 20 {
		_ = c.conn.Invoke(c.nobody, fmt.Sprint("/etcdserverpb.KV/Invented", i), span("k", ""), &pb.RangeResponse{})
	}
	if page := fetch(plain, "GET", c.ClientURL+"/metrics", ""); strings.Contains(page, "Invented") || !strings.Contains(page, "grpc_server_handled_total") {
		t.Error("the metrics name an unknown method, or none")
	}
}

func TestCVE_2026_33413_MembersAlarmsLeasesAndCompactionNeedAUser(t *testing.T) {
	c := guarded(t, 1)
	refused(t, noUser)(c.MemberList(c.nobody, &pb.MemberListRequest{}))
	refused(t, noUser)(c.Alarm(c.nobody, &pb.AlarmRequest{}))
	refused(t, noUser)(c.LeaseGrant(c.nobody, &pb.LeaseGrantRequest{TTL: 60}))
	refused(t, noUser)(c.LeaseLeases(c.nobody, &pb.LeaseLeasesRequest{}))
	refused(t, noUser)(c.renew(c.nobody, 1))
	ann := c.addUser("ann", may(readWrite, noEnd, noEnd))
	refused(t, denied)(c.Compact(ann, &pb.CompactionRequest{Revision: 1}))
	refused(t, denied)(c.Alarm(ann, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE}))
}

func TestCVE_2026_33343_NestedTransactionsAreJudged(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann", may(readWrite, "k", ""))
	for _, depth := range []int{0, 1, 2, 3, 100} {
		for _, failure := range []bool{false, true} {
			refused(t, denied)(c.Txn(ann, nested(span("x", ""), depth, failure)))
			refused(t, denied)(c.Txn(ann, nested(putOf("x", 0), depth, failure)))
			allowed(t)(c.Txn(ann, nested(putOf("k", 0), depth, failure)))
		}
	}
}

func TestCVE_2026_44283_OptionsOfAPutInATransactionAreJudged(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann", may(write, "k", ""))
	must(c.LeaseGrant(c.root, &pb.LeaseGrantRequest{ID: 1, TTL: 3600}))
	must(c.Put(c.root, putOf("x", 1)))
	refused(t, denied)(c.Txn(ann, nested(&pb.PutRequest{Key: []byte("k"), PrevKv: true}, 1, false)))
	refused(t, denied)(c.Txn(ann, nested(putOf("k", 1), 1, false)))
	allowed(t)(c.Txn(ann, nested(putOf("k", 0), 1, false)))
}

func TestGHSA_3wh4_ARevokedCertificateOpensNeitherOfTwoPorts(t *testing.T) {
	revoked, good := authority.Issue("root"), authority.Issue("root")
	list := &x509.RevocationList{Number: big.NewInt(1), NextUpdate: time.Now().Add(time.Hour)}
	list.RevokedCertificateEntries = []x509.RevocationListEntry{{SerialNumber: revoked.Leaf.SerialNumber, RevocationTime: time.Now()}}
	web := fmt.Sprintf("https://%s:%d", harness.Loopback, harness.FreePorts(t).Client)
	c := guarded(t, 1, "--listen-client-http-urls="+web,
		"--client-crl-file="+writeFile(t, must(x509.CreateRevocationList(rand.Reader, list, authority.Root.Leaf, authority.Root.PrivateKey.(crypto.Signer)))))
	for certificate, accepted := range map[*tls.Certificate]bool{&revoked: false, &good: true} {
		_, overGRPC := pb.NewKVClient(c.connectAs(t, *certificate)).Range(c.nobody, span("k", ""))
		_, overHTTP := httpsAs(*certificate).Head(web + "/version")
		if (overGRPC == nil) != accepted || (overHTTP == nil) != accepted {
			t.Errorf("accepted should be %v: %v; %v", accepted, overGRPC, overHTTP)
		}
	}
}

func TestCVE_2026_73499_AWatchMayNotSeeMoreThanARange(t *testing.T) {
	c := guarded(t, 1)
	ann := c.addUser("ann", may(read, "k", ""))
	_, reason := c.watch(ann, "k", noEnd)
	contains(t, reason, denied)
	for _, form := range forms {
		_, err := c.Range(ann, span(form[0], form[1]))
		if _, reason := c.watch(ann, form[0], form[1]); strings.Contains(reason, denied) != (err != nil) {
			t.Errorf("%q: the watch says %q, and the range %v", form, reason, err)
		}
	}
}

func TestHardening_3_7_1_LeaseRequestsOfPeersAndNestedPutsAreBounded(t *testing.T) {
	c := guarded(t, 1, "--quota-backend-bytes=1000000")
	contains(t, fetch(plain, "POST", c.PeerURL+"/leases", strings.Repeat("x", 100_000)), "413 ")
	refused(t, "etcdserver: mvcc: database space exceeded")(c.Txn(c.root, nested(&pb.PutRequest{Key: []byte("k"), Value: make([]byte, 1400_000)}, 2, false)))
}

func TestPR_21929_AWebSocketCarriesItsToken(t *testing.T) {
	c := guarded(t, 1)
	for token, want := range map[string]string{c.token("root"): `"header"`, "bad": invalidToken} {
		dialer := websocket.Dialer{Subprotocols: []string{"Bearer", token}}
		socket, _, err := dialer.Dial("ws://"+c.Endpoint()+"/v3/lease/keepalive", nil)
		must(0, err)
		must(0, socket.WriteMessage(websocket.TextMessage, []byte(`{"ID":"1"}`)))
		_, answer, err := socket.ReadMessage()
		contains(t, fmt.Sprint(string(answer), err), want)
		socket.Close()
	}
}

func TestCVE_2026_33186_NoSpellingOfAPathGoesRoundTheGate(t *testing.T) {
	c := guarded(t, 1)
	for _, path := range []string{"etcdserverpb.KV/Range", "//etcdserverpb.KV/Range", "/etcdserverpb.kv/range", "/etcdserverpb.KV%2fRange", "/etcdserverpb.KV/Range/", "/etcdserverpb.KV/Range?x"} {
		if c.conn.Invoke(c.nobody, path, span("k", ""), &pb.RangeResponse{}) == nil {
			t.Errorf("%s is answered", path)
		}
	}
}
