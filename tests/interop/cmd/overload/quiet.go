package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	quietKey       = "quiet"
	leaseSeconds   = 5
	txnInterval    = 20 * time.Millisecond
	requestTimeout = 15 * time.Second
	probeInterval  = 500 * time.Millisecond
	probeTimeout   = time.Second // the default of a kubelet
	maxRecovery    = time.Minute
)

type quietResult struct {
	Errors          map[string]int64 `json:"errors"`
	FailedProbes    map[string]int64 `json:"failed_probes"`
	LostLease       bool             `json:"lost_lease"`
	LostWatch       bool             `json:"lost_watch"`
	P99Seconds      float64          `json:"p99_seconds"`
	RecoverySeconds float64          `json:"recovery_seconds"`
}

type quietClient struct {
	*clientv3.Client
	failures errorCounts
}

func runQuiet(endpoint string, probed []string) (result quietResult) {
	client := &quietClient{Client: connect(endpoint)}
	renewals := must(client.KeepAlive(context.Background(), must(client.Grant(context.Background(), leaseSeconds)).ID))
	events := client.Watch(clientv3.WithRequireLeader(context.Background()), quietKey)
	var before []time.Duration
	for range 20 {
		before = append(before, client.timeTxn())
	}
	normal := max(100*time.Millisecond, 3*percentile(before, 50))
	awaitStart()

	overload, end := context.WithCancel(context.Background())
	var all sync.WaitGroup
	var mutex sync.Mutex
	var latencies []time.Duration
	repeat(overload, &all, txnInterval, func() {
		took := client.timeTxn()
		mutex.Lock()
		defer mutex.Unlock()
		latencies = append(latencies, took)
	})
	var failedProbes errorCounts
	for _, member := range probed {
		for _, path := range []string{"/livez", "/readyz"} {
			repeat(overload, &all, probeInterval, func() { failedProbes.add(probe("http://" + member + path)) })
		}
	}
	for input.Scan() {
	}
	end()
	result.RecoverySeconds = client.timeRecovery(normal).Seconds()
	all.Wait()

	result.P99Seconds = percentile(latencies, 99).Seconds()
	result.LostWatch = !client.stillWatches(events)
	result.LostLease = !stillRenews(renewals)
	result.Errors, result.FailedProbes = client.failures.snapshot(), failedProbes.snapshot()
	return result
}

// repeat starts work once per interval, without waiting for the previous one, so that a stall counts in full.
func repeat(ctx context.Context, all *sync.WaitGroup, interval time.Duration, work func()) {
	all.Go(work)
	all.Go(func() {
		for range time.Tick(interval) {
			if ctx.Err() != nil {
				return
			}
			all.Go(work)
		}
	})
}

func (c *quietClient) timeTxn() time.Duration {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	began := time.Now()
	always := clientv3.Compare(clientv3.Version(quietKey), ">", -1)
	c.failures.add(ignoreValue(c.Txn(ctx).If(always).Then(clientv3.OpPut(quietKey, "value")).Commit()))
	return time.Since(began)
}

// timeRecovery returns the time until ten transactions in a row begin to have normal latency.
func (c *quietClient) timeRecovery(normal time.Duration) (recovery time.Duration) {
	began := time.Now()
	for streak := 0; streak < 10 && recovery < maxRecovery; time.Sleep(txnInterval) {
		streak++
		if c.timeTxn() > normal {
			streak, recovery = 0, time.Since(began)
		}
	}
	return recovery
}

// stillWatches reports whether the watch delivers one more write.
func (c *quietClient) stillWatches(events clientv3.WatchChan) bool {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	last, err := c.Put(ctx, quietKey, "last")
	if c.failures.add(err) {
		return false
	}
	for {
		select {
		case response, open := <-events:
			if !open || response.Canceled {
				return false
			}
			if n := len(response.Events); n > 0 && response.Events[n-1].Kv.ModRevision >= last.Header.Revision {
				return true
			}
		case <-ctx.Done():
			return false
		}
	}
}

// stillRenews waits for one more renewal. The client closes the channel once it considers the lease lost.
func stillRenews(renewals <-chan *clientv3.LeaseKeepAliveResponse) bool {
	for len(renewals) > 0 {
		<-renewals
	}
	_, open := <-renewals
	return open
}

// probe opens a new connection each time, as a kubelet does.
func probe(url string) error {
	client := http.Client{Timeout: probeTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(url)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", url, response.Status)
	}
	return nil
}

func percentile(times []time.Duration, percent int) time.Duration {
	return slices.Sorted(slices.Values(times))[(len(times)-1)*percent/100]
}
