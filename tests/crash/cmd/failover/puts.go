package main

import (
	"context"
	"sync"
	"time"

	"etcdpp.test/crash/cluster"
)

const interval = 10 * time.Millisecond

// puts are sent to one member at a steady pace. None waits for the answer to an earlier one.
type puts struct {
	answers chan answer
	stop    context.CancelFunc
	all     sync.WaitGroup

	mu      sync.Mutex
	slowest time.Duration
}

type answer struct{ sent, came time.Time }

// finish sends no more puts, waits for those that are on their way, and returns how long the slowest of all took, failed or not.
func (p *puts) finish() time.Duration {
	p.stop()
	p.all.Wait()
	return p.slowest
}

func beginPuts(m *cluster.Member) *puts {
	ctx, stop := context.WithCancel(context.Background())
	p := &puts{answers: make(chan answer, 10_000), stop: stop}
	p.all.Go(func() {
		for ticks := time.NewTicker(interval); ; {
			p.all.Go(func() {
				sent := time.Now()
				call, done := context.WithTimeout(context.Background(), limit)
				defer done()
				if _, err := m.Client().Put(call, "key", "value"); err == nil {
					p.answers <- answer{sent, time.Now()}
				}
				p.mu.Lock()
				defer p.mu.Unlock()
				p.slowest = max(p.slowest, time.Since(sent))
			})
			select {
			case <-ctx.Done():
				ticks.Stop()
				return
			case <-ticks.C:
			}
		}
	})
	return p
}
