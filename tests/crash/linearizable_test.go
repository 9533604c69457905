package crash

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"etcdpp.test/crash/history"
	"etcdpp.test/interop/harness"
	"github.com/anishathalye/porcupine"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// Ten clients read and write a few keys while the server crashes under them; their history must be that of one register per
// key, and revisions must agree with real time.
func TestLinearizableOverCrashes(t *testing.T) {
	const clients, keys = 10, 5
	mode := ModeFromEnvironment(t)
	crashes := int(harness.IntEnv(t, "CRASH_RESTARTS", 10))
	server := harness.New(t, harness.Subject(t), mode.Options(filepath.Join(t.TempDir(), "data")))
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var operations []porcupine.Operation
	began := time.Now()
	now := func() int64 { return time.Since(began).Nanoseconds() }
	ctx, stop := context.WithCancel(context.Background())
	var group sync.WaitGroup
	up := newGate(true)
	for c := range clients {
		conn := connect(t, server)
		group.Add(1)
		go func() {
			defer group.Done()
			random := rand.New(rand.NewPCG(uint64(mode.seed), uint64(100+c)))
			kv := pb.NewKVClient(conn)
			recent := map[string]string{}
			for i := 0; ctx.Err() == nil; i++ {
				up.wait(ctx)
				in := history.Input{Kind: history.Get, Key: fmt.Sprintf("register/%d", random.IntN(keys)), Value: fmt.Sprintf("%d.%d", c, i)}
				switch roll := random.IntN(10); {
				case roll < 3:
					in.Kind = history.Put
				case roll < 5:
					in.Kind, in.Expected = history.Swap, recent[in.Key]
				case roll < 6:
					in.Kind = history.Remove
				}
				call, done := context.WithTimeout(context.Background(), 5*time.Second)
				from := now()
				out, err := history.Perform(call, kv, in)
				to := now()
				done()
				if err != nil {
					up.close()
					if in.Kind == history.Get {
						continue
					}
					out = history.Output{Unknown: true}
				} else {
					recent[in.Key] = out.Before.Value
					if in.Kind == history.Put || out.Succeeded {
						recent[in.Key] = in.Value
					}
				}
				mu.Lock()
				operations = append(operations, porcupine.Operation{ClientId: c, Input: in, Call: from, Output: out, Return: to})
				mu.Unlock()
				time.Sleep(time.Duration(random.IntN(4)) * time.Millisecond)
			}
		}()
	}
	performed := func() int {
		mu.Lock()
		defer mu.Unlock()
		return len(operations)
	}
	var starts []int64
	random := rand.New(rand.NewPCG(uint64(mode.seed), 2))
	for crash := range crashes {
		time.Sleep(time.Duration(100+random.IntN(300)) * time.Millisecond)
		// A slow machine gets the time for a hundred operations per crash.
		for deadline := time.Now().Add(2 * time.Minute); performed() < 100*(crash+1) && !t.Failed(); time.Sleep(10 * time.Millisecond) {
			up.open()
			if time.Now().After(deadline) {
				t.Errorf("the clients make no progress after %d operations", performed())
			}
		}
		if err := mode.Crash(server, crash); err != nil {
			t.Error(err)
			break
		}
		if err := server.Start(); err != nil {
			t.Error(err)
			break
		}
		starts = append(starts, now())
		up.open()
	}
	time.Sleep(300 * time.Millisecond)
	stop()
	group.Wait()

	unknown := 0
	for i := range operations {
		if operations[i].Output.(history.Output).Unknown {
			unknown++
			// Nobody sends it again: whatever process had it when its client gave up is dead at the next start, which
			// has read all that is left of it.
			operations[i].Return = firstAfter(starts, operations[i].Return)
		}
	}
	t.Logf("mode %s, seed %d: %d operations over %d crashes, %d of unknown outcome", mode.Name, mode.seed, len(operations), crashes, unknown)
	for _, fault := range history.CheckRevisions(operations) {
		t.Error(fault)
	}
	if err := history.Linearizable(operations, time.Minute); err != nil {
		t.Fatal(err)
	}
}

// firstAfter returns the first of the ascending times that is not before `from`; the end of time if there is none.
func firstAfter(times []int64, from int64) int64 {
	if at, _ := slices.BinarySearch(times, from); at < len(times) {
		return times[at]
	}
	return math.MaxInt64
}

// gate keeps clients from piling up operations of unknown outcome while the server is away.
type gate struct {
	mu     sync.Mutex
	opened chan struct{}
	isOpen bool
}

func newGate(open bool) *gate {
	g := &gate{opened: make(chan struct{}), isOpen: open}
	if open {
		close(g.opened)
	}
	return g
}

func (g *gate) wait(ctx context.Context) {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()
	select {
	case <-opened:
	case <-ctx.Done():
	case <-time.After(2 * time.Second): // closed by a late error, after the server had come back
	}
}

func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isOpen {
		g.isOpen, g.opened = false, make(chan struct{})
	}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.isOpen {
		g.isOpen = true
		close(g.opened)
	}
}
