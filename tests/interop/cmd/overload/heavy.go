package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	connections       = 4
	listedKeys        = 10_000
	watchersPerStream = 100
	watchedPrefixes   = 20
	eventsPerPrefix   = 100
	retryPause        = 50 * time.Millisecond
)

// An attempt is what one caller repeats. It adds the work that it completes to done.
type attempt func(ctx context.Context, done *atomic.Int64) error

type workload struct {
	fill      func(*clientv3.Client) // writes the keys that the callers read; may be nil
	newCaller func(*clientv3.Client) attempt
	group     int // how many callers one attempt stands for
	timeout   time.Duration
}

var workloads = map[string]workload{
	"loader":   {nil, newLoader, 1, time.Hour},
	"retries":  {nil, newLoader, 1, time.Second},
	"lists":    {fillList, newLister, 1, time.Second},
	"watchers": {fillHistory, newWatchers, watchersPerStream, time.Hour},
	"lock":     {nil, newContender, 1, time.Hour},
}

type heavyResult struct {
	Rate   float64          `json:"rate"`   // completed work per second
	Errors map[string]int64 `json:"errors"` // by their text
}

// runHeavy leaves its callers running. They end with the process, as those of a killed client do.
func runHeavy(endpoint string, load workload, callers int, duration time.Duration) heavyResult {
	var clients [connections]*clientv3.Client
	for i := range clients {
		clients[i] = connect(endpoint)
	}
	if load.fill != nil && must(clients[0].Put(context.Background(), "filled", "", clientv3.WithPrevKV())).PrevKv == nil {
		load.fill(clients[0])
	}
	attempts := make([]attempt, max(1, callers/load.group))
	inParallel(len(attempts), func(i int) { attempts[i] = load.newCaller(clients[i%connections]) })
	awaitStart()

	var done atomic.Int64
	var failures errorCounts
	for _, try := range attempts {
		go func() {
			// Callers that start together would also time out together, which empties the server's queues.
			time.Sleep(rand.N(time.Second))
			for {
				ctx, cancel := context.WithTimeout(context.Background(), load.timeout)
				err := try(ctx, &done)
				cancel()
				if failures.add(err) {
					time.Sleep(retryPause)
				}
			}
		}()
	}
	time.Sleep(duration / 3) // until the queues are full
	before, began := done.Load(), time.Now()
	time.Sleep(duration - duration/3)
	return heavyResult{float64(done.Load()-before) / time.Since(began).Seconds(), failures.snapshot()}
}

func inParallel(count int, work func(int)) {
	const workers = 50
	var all sync.WaitGroup
	for first := range workers {
		all.Go(func() {
			for i := first; i < count; i += workers {
				work(i)
			}
		})
	}
	all.Wait()
}

// counted makes an attempt of a request that is one unit of work.
func counted(request func(context.Context) error) attempt {
	return func(ctx context.Context, done *atomic.Int64) error {
		err := request(ctx)
		if err == nil {
			done.Add(1)
		}
		return err
	}
}

var largeValue = strings.Repeat("v", 500_000)

func newLoader(client *clientv3.Client) attempt {
	return counted(func(ctx context.Context) error {
		return ignoreValue(client.Put(ctx, fmt.Sprint("load/", rand.Uint64()), largeValue))
	})
}

func fillList(client *clientv3.Client) {
	const keysPerTxn = 100
	inParallel(listedKeys/keysPerTxn, func(batch int) {
		var puts []clientv3.Op
		for i := range keysPerTxn {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("list/%d/%d", batch, i), fmt.Sprint(rand.Uint64())))
		}
		must(client.Txn(context.Background()).Then(puts...).Commit())
	})
}

func newLister(client *clientv3.Client) attempt {
	return counted(func(ctx context.Context) error {
		byValue := clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend)
		return ignoreValue(client.Get(ctx, "list/", clientv3.WithPrefix(), byValue, clientv3.WithLimit(100)))
	})
}

func watchedPrefix(i int) string { return fmt.Sprintf("history/%d/", i%watchedPrefixes) }

func fillHistory(client *clientv3.Client) {
	inParallel(watchedPrefixes*eventsPerPrefix, func(i int) {
		must(client.Put(context.Background(), fmt.Sprint(watchedPrefix(i), i), largeValue[:256]))
	})
}

// newWatchers opens a stream of watchers, and reads until all have caught up. It uses the generated stub, because
// clientv3 creates one watcher at a time.
func newWatchers(client *clientv3.Client) attempt {
	return func(ctx context.Context, done *atomic.Int64) error {
		stream, err := pb.NewWatchClient(client.ActiveConnection()).Watch(ctx)
		for i := 0; i < watchersPerStream && err == nil; i++ {
			prefix := watchedPrefix(i)
			create := &pb.WatchCreateRequest{Key: []byte(prefix), RangeEnd: []byte(clientv3.GetPrefixRangeEnd(prefix)), StartRevision: 1}
			err = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}})
		}
		if err != nil {
			return err
		}
		for left := watchersPerStream * eventsPerPrefix; left > 0; {
			response, err := stream.Recv()
			if err != nil {
				return err
			}
			if response.Canceled {
				return errors.New("a watcher was cancelled: " + response.CancelReason)
			}
			left -= len(response.Events)
			done.Add(int64(len(response.Events)))
		}
		return nil
	}
}

func newContender(client *clientv3.Client) attempt {
	// The keys of an earlier run stay until their leases expire, so each run has its own lock.
	mutex := concurrency.NewMutex(must(concurrency.NewSession(client, concurrency.WithTTL(3600))), fmt.Sprint("lock/", os.Getpid()))
	return counted(func(ctx context.Context) error {
		if err := mutex.Lock(ctx); err != nil {
			return err
		}
		return mutex.Unlock(ctx)
	})
}
