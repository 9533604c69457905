// Package locks checks the promises of docs/operations/locks.md while members freeze and majorities are lost.
//
// The seed decides the faults and the choices of each client, but not how their steps interleave. So a complaint comes
// with the calls that have led to it.
package locks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

const prefix = "locks"

// A fault freezes members, of which 0 is the leader, for at least a time.
type fault struct {
	name    string
	victims []int
	least   time.Duration
}

var faults = []fault{
	{"a frozen follower", []int{1}, time.Second},
	{"a frozen leader", []int{0}, 4 * electionTimeout},
	{"a leader without followers", []int{1, 2}, electionTimeout},
	{"a follower alone, for longer than a request may take", []int{0, 1}, requestTimeout + 3*electionTimeout},
	{"a leader alone, for longer than a request may take", []int{1, 2}, requestTimeout + electionTimeout},
	{"a follower alone", []int{0, 2}, 2 * electionTimeout},
}

// game is what all rounds share.
type game struct {
	*cluster
	calls, wins atomic.Int64
	// The proposals of calls of Proclaim without an answer. Like any write, they may take effect late or never.
	unanswered sync.Map
}

// round is one fault. Its events are closed channels.
type round struct {
	*game
	victims                []*member
	begun, healed, overdue chan struct{}
}

func (r *round) spares(m *member) bool { return !slices.Contains(r.victims, m) }

func fork(random *rand.Rand) *rand.Rand { return rand.New(rand.NewPCG(random.Uint64(), 0)) }

func TestLocksThroughFaults(t *testing.T) {
	seed, rounds := harness.IntEnv(t, "LOCKS_SEED", 1), int(harness.IntEnv(t, "LOCKS_ROUNDS", 4))
	t.Logf("seed %d", seed)
	random, g := rand.New(rand.NewPCG(uint64(seed), 0)), &game{cluster: newCluster(t)}
	for n := 0; n < rounds && !t.Failed(); n++ {
		g.play(n, faults[n%len(faults)], random)
	}
	events := g.history(prefix)
	g.judgeValues(events)
	// A frozen member may have brought a key back after its round had ended.
	if last := (&lock{round: g.newRound(nil), name: prefix}); !t.Failed() {
		last.heal()
		last.awaitOnly(1) // The end of the history has a key.
	}
	g.compareHashes()
	t.Logf("%d faults, %d calls, %d holders, %d events", rounds, g.calls.Load(), g.wins.Load(), len(events))
}

func (g *game) newRound(victims []*member) *round {
	return &round{game: g, victims: victims, begun: make(chan struct{}), healed: make(chan struct{}), overdue: make(chan struct{})}
}

func (r *round) heal() {
	r.setFrozen(r.victims, false)
	r.catchUp()
	close(r.healed)
	// A member tries for a minute to delete a key.
	time.AfterFunc(70*time.Second, func() { close(r.overdue) })
}

func (g *game) play(n int, f fault, random *rand.Rand) {
	begin, roles := time.Now(), g.roles()
	var victims []*member
	for _, role := range f.victims {
		victims = append(victims, roles[role])
	}
	r, stories := g.newRound(victims), []func(*lock, *rand.Rand){handOn, giveUp, handOn, leaveEarly}
	if len(victims) == 1 {
		stories = stories[:3] // With a majority, a free lock is won at once.
	}
	var told sync.WaitGroup
	for i := range int(harness.IntEnv(g, "LOCKS_N", 12)) {
		l, random := &lock{round: r, name: fmt.Sprintf("%s/%d.%d", prefix, n, i), election: random.IntN(2) == 0}, fork(random)
		told.Go(func() { stories[i%len(stories)](l, random) })
	}
	time.Sleep(time.Duration(200+random.IntN(400)) * time.Millisecond)
	g.setFrozen(victims, true)
	close(r.begun)
	time.Sleep(f.least + time.Duration(random.IntN(500))*time.Millisecond)
	r.heal()
	told.Wait()
	if g.Failed() || n < len(faults) {
		g.Logf("round %d, %s: %v", n, f.name, time.Since(begin).Round(time.Millisecond))
	}
}

func (g *game) isUnanswered(kv *mvccpb.KeyValue) bool {
	_, found := g.unanswered.Load(proposal{string(kv.Key), number(kv)})
	return found
}

// judgeValues checks that the value of a key only rises, from its creation to its deletion.
func (g *game) judgeValues(events []*mvccpb.Event) {
	highest := map[int64]int{}
	for _, event := range events {
		if kv := event.Kv; event.Type == mvccpb.Event_PUT && !g.isUnanswered(kv) {
			if number(kv) < highest[kv.CreateRevision] {
				g.Errorf("a value goes back from %d: %v", highest[kv.CreateRevision], kv)
				return
			}
			highest[kv.CreateRevision] = number(kv)
		}
	}
}
