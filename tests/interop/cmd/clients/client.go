package main

import (
	"context"
	"sync"
	"time"
)

// A client is a group of workers that is judged as one. Times are seconds, and From and Until count from the beginning.
type client struct {
	Name, Kind, Path                 string
	Endpoints                        []string
	Workers, Connections, ValueBytes int
	From, Until, Timeout             float64
	Interval                         float64 // With 0, each worker makes one request, all at the same time.
	TTL                              int64   // Of a lease.
	Punctual                         bool    // A request does not wait for the one before it.

	mutex    sync.Mutex
	requests int
	slowest  time.Duration
	open     map[int]time.Time
	errors   map[string]occurrences
}

type occurrences struct {
	Count int
	First float64
}

type request func(ctx context.Context) error

func (c *client) fail(err error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	seen, known := c.errors[err.Error()]
	if !known {
		seen.First = time.Since(began).Seconds()
	}
	seen.Count++
	c.errors[err.Error()] = seen
}

// measure makes a request within the client's timeout, and records its time and its error.
func (c *client) measure(do request) {
	ctx, cancel := context.WithTimeout(context.Background(), seconds(c.Timeout))
	defer cancel()
	c.mutex.Lock()
	c.requests++
	number := c.requests
	c.open[number] = time.Now()
	c.mutex.Unlock()
	if err := do(ctx); err != nil {
		c.fail(err)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.slowest = max(c.slowest, time.Since(c.open[number]))
	delete(c.open, number)
}

func sleepUntil(moment float64) { time.Sleep(time.Until(began.Add(seconds(moment)))) }

// repeat lets each worker make a request in each interval. A worker that is late goes on at once, but does not catch up.
func (c *client) repeat(do func(ctx context.Context, worker int) error) {
	var workers sync.WaitGroup
	for worker := range c.Workers {
		workers.Go(func() {
			for next := c.From + c.Interval*float64(worker)/float64(c.Workers); next < c.Until; {
				sleepUntil(next)
				work := func() { c.measure(func(ctx context.Context) error { return do(ctx, worker) }) }
				if c.Punctual {
					workers.Go(work)
				} else {
					work()
				}
				if c.Interval == 0 {
					return
				}
				next = max(next+c.Interval, time.Since(began).Seconds())
			}
		})
	}
	workers.Wait()
}

// report leaves the client locked, so that nothing changes while the report is printed.
func (c *client) report() map[string]any {
	c.mutex.Lock()
	for _, since := range c.open {
		c.slowest = max(c.slowest, time.Since(since))
	}
	return map[string]any{"Requests": c.requests, "Slowest": c.slowest.Seconds(), "Timeout": c.Timeout, "Errors": c.errors}
}
