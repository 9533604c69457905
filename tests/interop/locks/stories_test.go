package locks

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
)

// lock is one lock or election, with which a story happens during a round.
type lock struct {
	*round
	name     string
	election bool
	holders  atomic.Int64

	mutex sync.Mutex
	diary []string
}

func (l *lock) note(format string, arguments ...any) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.diary = append(l.diary, time.Now().Format("15:04:05.000 ")+fmt.Sprintf(format, arguments...))
}

func (l *lock) complain(format string, arguments ...any) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.Errorf("%s\n%s", fmt.Sprintf(format, arguments...), strings.Join(l.diary[max(0, len(l.diary)-60):], "\n"))
}

// awaitOnly waits, after the fault, until the queue has no more than `count` keys.
func (l *lock) awaitOnly(count int) {
	<-l.healed
	for queue := l.queue(l.name); len(queue) > count; queue = l.queue(l.name) {
		if closed(l.overdue) {
			l.complain("a key without a caller: %v", queue[count:])
			return
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// win contends until it has won, and returns the stranded calls.
func (p *player) win(meanwhile func()) []*call {
	won, stranded := p.contend(func() bool { return closed(p.overdue) })
	if won {
		p.hold(meanwhile)
	} else {
		p.complain("%s never gets the lock; the queue is %v", p.key, p.queue(p.name))
	}
	return stranded
}

// handOn lets three clients take turns until the fault is over. Each asks until it has won, so no key may stay. A call
// that was stranded must not bring its key back after the release.
func handOn(l *lock, random *rand.Rand) {
	var clients, strandings sync.WaitGroup
	over := make(chan struct{})
	for range 3 {
		random := fork(random)
		clients.Go(func() {
			for again := true; again; again = !closed(l.healed) {
				p := l.newPlayer(random)
				stranded := p.win(func() {
					if p.oneIn(8) {
						<-l.healed // What the frozen members do when they wake must not hurt a holder.
					}
					time.Sleep(time.Duration(p.random.IntN(200)) * time.Millisecond)
				})
				for _, c := range stranded {
					strandings.Go(func() {
						<-over
						c.stop()
					})
				}
			}
		})
	}
	clients.Wait()
	l.awaitOnly(0)
	close(over)
	strandings.Wait()
}

// giveUp lets three clients ask in vain and give up, at any time around the fault. The holder waits until their keys are
// gone, so none of them is cancelled just as it wins.
func giveUp(l *lock, random *rand.Rand) {
	holder := l.newPlayer(random)
	holder.insist()
	holder.hold(func() {
		var clients sync.WaitGroup
		for range 3 {
			random := fork(random)
			clients.Go(func() {
				for again := true; again; again = !closed(l.healed) {
					p := l.newPlayer(random)
					won, stranded := p.contend(func() bool { return p.oneIn(3) || closed(l.healed) })
					if won {
						l.complain("two holders: %s has won while %s holds", p.key, holder.key)
					}
					for _, c := range stranded {
						c.stop()
					}
				}
			})
		}
		clients.Wait()
		l.awaitOnly(1)
	})
}

// leaveEarly asks for a free lock during the fault, and cancels. If the member has not applied the request by then,
// the call was not cancelled just as it won, so its key must not stay.
func leaveEarly(l *lock, random *rand.Rand) {
	p := l.newPlayer(random)
	at := p.anyMember()
	for _, m := range l.subjects {
		if l.spares(m) {
			at = m
		}
	}
	<-l.begun
	c := p.ask(at, p.oneIn(2))
	time.Sleep(time.Duration(20+p.random.IntN(200)) * time.Millisecond)
	c.stop()
	time.Sleep(100 * time.Millisecond) // for the member to notice
	applied := read(func() *member { return at }, &pb.RangeRequest{Key: []byte(p.key), Serializable: true}).Count > 0
	if applied {
		p.insist()
		p.hold(func() {})
	}
	l.awaitOnly(0)
}

type proposal struct {
	key   string
	value int
}

func number(kv *mvccpb.KeyValue) int {
	value, _ := strconv.Atoi(string(kv.Value))
	return value
}
