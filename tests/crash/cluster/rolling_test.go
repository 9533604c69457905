package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A cluster of etcd becomes one of etcdppd and returns to etcd, one member after the other, while clients write. Each member keeps its
// directory, or is replaced by a new one. `tests/interop/run upgrade` builds the programs that are needed.
func TestRollingReplacements(t *testing.T) {
	ours := harness.Subject(t)
	for _, from := range []struct{ variable, version string }{{"ETCD_36", "3.6"}, {"REFERENCE_ETCD", "3.7"}} {
		etcd := os.Getenv(from.variable)
		if os.Getenv("ETCD_36") == "" || etcd == "" {
			t.Skip("SKIPPED: run it with `tests/interop/run upgrade`, which builds etcd 3.6 too")
		}
		t.Run("etcd "+from.version+", same directories", func(t *testing.T) {
			r := newRolling(t, etcd, from.version)
			for _, m := range r.c.Members {
				r.takeOver(m, ours)
			}
			r.prepareReturn()
			for _, m := range r.c.Members {
				r.giveBack(m, etcd)
			}
			r.end()
		})
		if from.version != "3.7" {
			continue // A new member of etcd 3.6 cannot join a cluster of version 3.7, not even one of etcd.
		}
		t.Run("etcd "+from.version+", new members", func(t *testing.T) {
			r := newRolling(t, etcd, from.version)
			for range r.c.Members {
				r.replace(r.c.Members[0], ours)
			}
			r.prepareReturn()
			for range r.c.Members {
				r.replace(r.c.Members[0], etcd)
			}
			r.end()
		})
	}
}

type rolling struct {
	mixed
	version string // of the cluster at the beginning
	load    *steadyWriter
}

func newRolling(t *testing.T, etcd, version string) *rolling {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	t.Cleanup(cancel)
	c := start(t, Options{Programs: []string{etcd, etcd, etcd}})
	r := &rolling{mixed: mixed{t: t, c: c, ctx: ctx}, version: version}
	r.awaitVersion(version)
	client, err := Dial(c.Members...)
	r.must("open a client", err)
	r.load = newSteadyWriter(client)
	t.Cleanup(r.load.stop)
	return r
}

// awaitVersion waits until all members say that the cluster has this version, and, from 3.6 on, their databases too.
func (r *rolling) awaitVersion(minor string) {
	r.t.Helper()
	for end := r.call(); ; time.Sleep(50 * time.Millisecond) {
		missing := ""
		for _, m := range r.c.Members {
			status, err := m.Status(end)
			r.must("wait for version "+minor, err)
			if !strings.HasPrefix(status.StorageVersion, minor+".") {
				missing += fmt.Sprintf(" %s has %q.", m.Name, status.StorageVersion)
			}
		}
		if missing == "" {
			return
		}
		if end.Err() != nil {
			r.t.Fatalf("not all members have version %s:%s", minor, missing)
		}
	}
}

// prepareReturn: all members are etcdppd now, and the cluster goes back to the version of the etcd that it came from.
func (r *rolling) prepareReturn() {
	r.t.Helper()
	r.awaitVersion("3.7")
	r.load.pause.Lock()
	r.agree("all members are etcdppd")
	r.load.pause.Unlock()
	if r.version == "3.7" {
		return
	}
	_, err := r.c.Members[0].Client().Downgrade(r.call(), clientv3.DowngradeEnable, r.version+".0")
	r.must("enable the downgrade", err)
	r.awaitVersion(r.version)
}

// healthy waits until the cluster can lose the next member: until every member has what is written now.
func (r *rolling) healthy() {
	r.t.Helper()
	r.count++
	key := "rolled/" + strconv.Itoa(r.count)
	_, err := r.leader().Client().Put(r.call(), key, "")
	r.must("put", err)
	for _, m := range r.c.Members {
		for end := r.call(); ; time.Sleep(20 * time.Millisecond) {
			got, err := m.Client().Get(end, key, clientv3.WithSerializable())
			r.must("wait until "+m.Name+" has the newest keys", err)
			if got.Count == 1 {
				break
			}
		}
	}
}

// takeOver starts another program on the directory of this member.
func (r *rolling) takeOver(m *Member, program string) {
	r.t.Helper()
	r.must("stop "+m.Name, m.End(syscall.SIGTERM))
	m.Binary = program
	r.must("start "+filepath.Base(program)+" on the directory of "+m.Name, m.Start())
	r.healthy()
}

// giveBack does what docs/operations/cluster-migration.md says.
func (r *rolling) giveBack(m *Member, etcd string) {
	r.t.Helper()
	r.must("stop "+m.Name, m.End(syscall.SIGTERM))
	mvccdump := os.Getenv("MVCCDUMP")
	if mvccdump == "" {
		mvccdump = filepath.Join(filepath.Dir(m.Binary), "mvccdump")
	}
	if out, err := exec.Command(mvccdump, "export", "--bbolt", filepath.Join(m.DataDir, "member/snap/db"), m.DataDir).CombinedOutput(); err != nil {
		r.t.Fatalf("export the database of %s: %v\n%s", m.Name, err, out)
	}
	r.must("put our database away", os.Rename(filepath.Join(m.DataDir, "member/etcdpp"), m.DataDir+".etcdpp"))
	m.Binary = etcd
	r.must("start etcd on the directory of "+m.Name, m.Start())
	r.healthy()
}

func (r *rolling) replace(gone *Member, program string) {
	r.t.Helper()
	through := r.leader()
	if through == gone {
		r.lead(r.c.Members[1])
		through = r.leader()
	}
	r.must("remove "+gone.Name, r.c.Remove(r.call(), through, gone))
	r.load.use(r.c.Members)
	joined, err := r.c.Join(r.call(), r.c.Members[0], program, false)
	r.must("add a member with "+filepath.Base(program), err)
	r.load.use(r.c.Members)
	r.t.Logf("%s has joined", joined.Name)
	r.healthy()
}

func (r *rolling) end() {
	r.t.Helper()
	r.load.stop()
	r.awaitVersion(r.version)
	r.agree("at the end")
	r.must("the clients' writes", r.load.check(r.call(), r.c.Members))
	r.t.Logf("%d writes were acknowledged, the longest silence was %v, and these calls failed: %v", r.load.acknowledged(), r.load.silence.Round(time.Millisecond), r.load.failures)
}

// steadyWriter counts up in one key for each of its clients, and knows what was acknowledged.
type steadyWriter struct {
	client   *clientv3.Client
	cancel   context.CancelFunc
	clients  sync.WaitGroup
	pause    sync.RWMutex // locked while nobody may write
	mu       sync.Mutex
	last     map[string]int
	failures map[string]int // by text
	answered time.Time
	silence  time.Duration // the longest time without an answer to anybody
}

func newSteadyWriter(client *clientv3.Client) *steadyWriter {
	ctx, cancel := context.WithCancel(context.Background())
	w := &steadyWriter{client: client, cancel: cancel, last: map[string]int{}, failures: map[string]int{}, answered: time.Now()}
	for i := range 4 {
		w.clients.Go(func() { w.write(ctx, "steady/"+strconv.Itoa(i)) })
	}
	return w
}

// use these members from now on.
func (w *steadyWriter) use(members []*Member) {
	var endpoints []string
	for _, m := range members {
		endpoints = append(endpoints, m.Endpoint())
	}
	w.client.SetEndpoints(endpoints...)
}

func (w *steadyWriter) write(ctx context.Context, key string) {
	for n := 1; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
		w.pause.RLock()
		call, cancel := context.WithTimeout(ctx, 3*time.Second)
		_, err := w.client.Put(call, key, strconv.Itoa(n))
		cancel()
		w.pause.RUnlock()
		w.mu.Lock()
		if err == nil {
			w.last[key] = n
			w.silence = max(w.silence, time.Since(w.answered))
			w.answered = time.Now()
			n++
		} else if ctx.Err() == nil {
			w.failures[err.Error()]++
		}
		w.mu.Unlock()
	}
}

// stop may be called again.
func (w *steadyWriter) stop() {
	w.cancel()
	w.clients.Wait()
	w.client.Close()
}

func (w *steadyWriter) acknowledged() (all int) {
	for _, n := range w.last {
		all += n
	}
	return all
}

// check that each member has at least what was acknowledged. A write without an answer may have arrived too.
func (w *steadyWriter) check(ctx context.Context, members []*Member) error {
	var all []error
	for _, m := range members {
		for key, acknowledged := range w.last {
			got, err := m.Client().Get(ctx, key)
			if err != nil {
				return err
			}
			if len(got.Kvs) != 1 {
				all = append(all, fmt.Errorf("%s has no key %s", m.Name, key))
			} else if n, err := strconv.Atoi(string(got.Kvs[0].Value)); err != nil || n < acknowledged || n > acknowledged+1 {
				all = append(all, fmt.Errorf("%s has %s=%s, and %d was acknowledged", m.Name, key, got.Kvs[0].Value, acknowledged))
			}
		}
	}
	return errors.Join(all...)
}
