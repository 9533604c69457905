package cluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// Three members of etcd 3.5 or 3.6, with mutual TLS and users, become etcdppd and return, as
// docs/operations/cluster-migration.md describes it. The clients of the load work all the time, and are judged as under
// faults. `tests/interop/run migration` builds the programs that are needed. MIGRATION_USERS=0 leaves the users out.
func TestMigrations(t *testing.T) {
	for _, from := range []struct{ variable, version string }{{"ETCD_35", "3.5"}, {"ETCD_36", "3.6"}} {
		etcd := os.Getenv(from.variable)
		if etcd == "" {
			t.Skip("SKIPPED: run it with `tests/interop/run migration`, which builds etcd 3.5 and 3.6")
		}
		t.Run(from.version+" held", func(t *testing.T) {
			g := newMigration(t, etcd, from.version)
			g.replaceAll(harness.Subject(t))
			g.joinAndLeave(etcd)
			g.awaitVersion(from.version)
			g.replaceAll(etcd)
			g.end()
		})
		t.Run(from.version+" released and lowered again", func(t *testing.T) {
			g := newMigration(t, etcd, from.version)
			g.replaceAll(harness.Subject(t))
			for _, m := range g.c.Members {
				g.awaitVersion(from.version) // One member that holds is enough.
				g.restart(m)
				g.lead(m)
			}
			g.awaitVersion("3.7")
			for _, m := range g.c.Members {
				g.restart(m, g.hold)
			}
			g.lower("3.6")
			if from.version == "3.5" {
				g.lower("3.5")
			}
			g.replaceAll(etcd)
			g.end()
		})
	}
}

// etcdppd does not take over keys of the v2 API, unless the operator gives them up.
func TestMigrationsWithV2Keys(t *testing.T) {
	if os.Getenv("ETCD_35") == "" {
		t.Skip("SKIPPED: run it with `tests/interop/run migration`, which builds etcd 3.5")
	}
	for where, snapshotCount := range map[string]string{"log": "10000", "snapshot": "1"} {
		t.Run(where, func(t *testing.T) {
			s := harness.Start(t, os.Getenv("ETCD_35"), harness.Options{Flags: []string{"--enable-v2", "--snapshot-count", snapshotCount}})
			answer, err := http.PostForm(s.ClientURL+"/v2/keys/queue", url.Values{"value": {"old"}})
			if err != nil || answer.Body.Close() != nil || answer.StatusCode != http.StatusCreated {
				t.Fatal(answer, err)
			}
			for range 5 {
				if _, err := s.Client(t).Put(t.Context(), "key", "new"); err != nil {
					t.Fatal(err)
				}
			}
			if err := s.Stop(); err != nil {
				t.Fatal(err)
			}
			s.Binary = harness.Subject(t)
			if err := s.Start(); err == nil || !strings.Contains(err.Error(), "keys of the v2 API") {
				t.Fatalf("the takeover ended with %v", err)
			}
			s.SetEnv("ETCD_V2_DEPRECATION=write-only-drop-data")
			if err := s.Start(); err != nil {
				t.Fatal(err)
			}
			if got, err := s.Client(t).Get(t.Context(), "key"); err != nil || got.Count != 1 {
				t.Fatal(got, err)
			}
		})
	}
}

type migration struct {
	mixed
	version string // of etcd
	hold    string // the variable that holds it
	load    *load
	guest   *clientv3.Client // logs in with a password, and may use only keys below guest/; nil without users
}

func newMigration(t *testing.T, etcd, version string) *migration {
	ctx, cancel := context.WithTimeout(t.Context(), 15*time.Minute)
	t.Cleanup(cancel)
	g := &migration{version: version, hold: "ETCD_HOLD_CLUSTER_VERSION=" + version}
	c := start(t, Options{
		Programs:  []string{etcd, etcd, etcd},
		Direct:    true,
		Authority: harness.NewAuthority(),
		// Both programs get the same settings.
		Flags: []string{"--snapshot-count=100", "--experimental-snapshot-catchup-entries=100", "--bcrypt-cost=4",
			"--experimental-initial-corrupt-check=true"},
		Environment: func(string) []string { return []string{g.hold} },
	})
	g.mixed = mixed{t: t, c: c, ctx: ctx}
	g.awaitVersion(version)

	if harness.IntEnv(t, "MIGRATION_USERS", 1) != 0 {
		g.enableUsers()
	}
	g.load = begin(t, t, c, 1)
	g.work()
	return g
}

func (g *migration) enableUsers() {
	c := g.c
	root := c.Members[0].Client()
	g.addUser(root, "root", "", "")
	g.addUser(root, loadUser, "\x00", "\x00")
	g.addUser(root, "guest", "guest/", "guest0")
	_, err := root.AuthEnable(g.call())
	g.must("enable authentication", err)
	var endpoints []string
	for _, m := range c.Members {
		endpoints = append(endpoints, m.Endpoint())
	}
	g.guest, err = clientv3.New(clientv3.Config{Endpoints: endpoints, TLS: c.tlsOf(""), Username: "guest", Password: "secret",
		Logger: zap.NewNop(), DialOptions: []grpc.DialOption{QuickReconnection}})
	g.must("log in", err)
	g.t.Cleanup(func() { g.guest.Close() })
}

// addUser adds a user with a role of the same name, which may read and write this range unless it is empty.
func (g *migration) addUser(root *clientv3.Client, name, key, end string) {
	g.t.Helper()
	_, err := root.UserAdd(g.call(), name, "secret")
	g.must("add the user "+name, err)
	_, err = root.RoleAdd(g.call(), name)
	g.must("add the role "+name, err)
	if key != "" {
		_, err = root.RoleGrantPermission(g.call(), name, key, end, clientv3.PermissionType(clientv3.PermReadWrite))
		g.must("grant a range to "+name, err)
	}
	_, err = root.UserGrantRole(g.call(), name, name)
	g.must("grant the role "+name, err)
}

// retry a call that fails while the members settle, until it has the wanted result.
func (g *migration) retry(what string, wanted error, call func(context.Context) error) {
	g.t.Helper()
	for deadline := time.Now().Add(3 * callTimeout); ; time.Sleep(50 * time.Millisecond) {
		err := call(g.call())
		if errors.Is(err, wanted) {
			return
		}
		if err == nil || time.Now().After(deadline) {
			g.t.Fatalf("%s: got %v, want %v", what, err, wanted)
		}
	}
}

// work lets the load go on for a while, and adds what only a restricted user does. Apply refuses these requests, and a
// member that judged one of them differently would have another hash from then on.
func (g *migration) work() {
	g.t.Helper()
	awaitRevisions(g.t, g.load)
	g.load.nextRound()
	if g.guest == nil {
		return
	}
	put := func(key string) clientv3.Op {
		g.count++
		return clientv3.OpPut(key, fmt.Sprint("guest ", g.count))
	}
	do := func(operation func() clientv3.Op) func(context.Context) error {
		return func(ctx context.Context) error {
			_, err := g.guest.Do(ctx, operation())
			return err
		}
	}
	nested := func(inner clientv3.Op) clientv3.Op {
		return clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpTxn(nil, []clientv3.Op{inner}, nil)}, nil)
	}
	for range g.c.Members {
		g.retry("an allowed transaction", nil, do(func() clientv3.Op { return nested(put("guest/key")) }))
		g.retry("a forbidden put", rpctypes.ErrPermissionDenied, do(func() clientv3.Op { return put("other") }))
		g.retry("a forbidden put in a nested transaction", rpctypes.ErrPermissionDenied, do(func() clientv3.Op { return nested(put("other")) }))
	}
}

// awaitVersion waits until all members say that the cluster has this version, and their databases too. etcd 3.5 says
// nothing of its database.
func (g *migration) awaitVersion(minor string) {
	g.t.Helper()
	for _, m := range g.c.Members {
		g.retry("the version of "+m.Name, nil, func(context.Context) error {
			v, err := m.Versions()
			if err == nil && (v.Cluster != minor+".0" || v.Storage != "" && v.Storage != v.Cluster) {
				return fmt.Errorf("%+v instead of %s", v, minor)
			}
			return err
		})
	}
}

// replaceAll gives the directory of one member after the other to this program. The new one then leads, and changes
// users. The first one also gets a database from the other program, and must be able to start from that again.
func (g *migration) replaceAll(program string) {
	g.t.Helper()
	for i, m := range g.c.Members {
		g.must("stop "+m.Name, m.End(syscall.SIGTERM))
		if ours := harness.Subject(g.t); m.Binary == ours {
			out, err := exec.Command(filepath.Join(filepath.Dir(ours), "etcdppctl"), "migrate", "--to-etcd", m.DataDir).CombinedOutput()
			if err != nil || !strings.Contains(string(out), "Start etcd "+g.version+" or newer") {
				g.t.Fatalf("convert the directory of %s: %v\n%s", m.Name, err, out)
			}
		}
		m.Binary = program
		g.must("start "+filepath.Base(program)+" on the directory of "+m.Name, m.Start())
		g.work()
		if i == 0 {
			g.fallBehind(m)
			g.restart(m, g.hold)
		}
		g.lead(m)
		if g.guest != nil {
			g.addUser(m.Client(), fmt.Sprint("user-", g.count), "a", "b")
		}
		g.work()
	}
}

// fallBehind stops a member until the leader has dropped the entries that it lacks.
func (g *migration) fallBehind(m *Member) {
	g.t.Helper()
	// etcd keeps its whole log for 30 s after it has sent a snapshot, as it may have at the last restart.
	for deadline := time.Now().Add(2 * time.Minute); !g.missEntries(m); time.Sleep(10 * time.Second) {
		if time.Now().After(deadline) {
			g.t.Fatalf("%s needed no snapshot, so this test shows nothing", m.Name)
		}
	}
}

// missEntries stops a member for 400 revisions, and tells whether it has needed a snapshot afterwards.
func (g *migration) missEntries(m *Member) bool {
	g.t.Helper()
	g.must("stop "+m.Name, m.End(syscall.SIGTERM))
	before := len(g.logOf(m))
	other := g.load.watches[1]
	for from, deadline := other.newest.Load(), time.Now().Add(time.Minute); other.newest.Load() < from+400; time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			g.t.Fatalf("the others make no progress without %s", m.Name)
		}
	}
	g.must("start "+m.Name, m.Start())
	g.work()
	return strings.Contains(g.logOf(m)[before:], "received and saved database snapshot")
}

func (g *migration) logOf(m *Member) string {
	g.t.Helper()
	log, err := os.ReadFile(m.LogFile())
	g.must("read the log of "+m.Name, err)
	return string(log)
}

func (g *migration) restart(m *Member, variables ...string) {
	g.t.Helper()
	g.must("stop "+m.Name, m.End(syscall.SIGTERM))
	m.SetEnv(variables...)
	g.must("start "+m.Name, m.Start())
	g.work()
}

// joinAndLeave adds a learner of etcd with an empty directory, and removes it. The others must later find both changes in
// the files of etcdppd.
func (g *migration) joinAndLeave(etcd string) {
	g.t.Helper()
	leader := g.leader()
	joined, err := g.c.Join(g.ctx, leader, etcd, true)
	g.must("add a new member of etcd", err)
	g.work()
	g.must("remove it", g.c.Remove(g.ctx, leader, joined))
	g.work()
}

// lower the version of the cluster by one step. The downgrade ends by itself, because all members hold that version.
func (g *migration) lower(minor string) {
	g.t.Helper()
	m := g.c.Members[0]
	_, err := m.Client().Downgrade(g.call(), clientv3.DowngradeEnable, minor+".0")
	g.must("enable the downgrade to "+minor, err)
	g.awaitVersion(minor)
	g.retry("the end of the downgrade", nil, func(ctx context.Context) error {
		status, err := m.Status(ctx)
		if err == nil && status.DowngradeInfo.GetEnabled() {
			return errors.New("it is still enabled")
		}
		return err
	})
}

func (g *migration) end() {
	g.t.Helper()
	g.awaitVersion(g.version)
	g.t.Log(g.load.end(func() int64 { return lastRevision(g.t, g.c) }))
	// The hashes cover only the keys.
	views := map[string]bool{}
	for _, m := range g.c.Members {
		status, err := m.Client().AuthStatus(g.call())
		g.must("auth status", err)
		users, err := m.Client().UserList(g.call())
		g.must("user list", err)
		members, err := m.Client().MemberList(g.call())
		g.must("member list", err)
		if g.guest != nil && (!status.Enabled || len(users.Users) != 9) || len(members.Members) != 3 {
			g.t.Errorf("%s has authentication %v, the users %v and the members %v", m.Name, status.Enabled, users.Users, members.Members)
		}
		views[fmt.Sprint(status.AuthRevision, users.Users, members.Members)] = true
	}
	if len(views) != 1 {
		g.t.Errorf("the members differ in users or members: %v", views)
	}
}
