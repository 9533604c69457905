package main

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"etcdpp.test/crash/cluster"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

const (
	watches = 100
	settle  = time.Second      // before each end of a leader
	limit   = 30 * time.Second // for a cluster to serve again
)

// leaderAndOther returns the leader and a member that will survive it.
func leaderAndOther(c *cluster.Cluster) (leader, other *cluster.Member, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	if leader, err = c.Leader(ctx); err != nil {
		return nil, nil, err
	}
	for _, m := range c.Members {
		if m != leader {
			other = m
		}
	}
	return leader, other, nil
}

func afterKill(c *cluster.Cluster) (first, slowest time.Duration, err error) {
	leader, other, err := leaderAndOther(c)
	if err != nil {
		return 0, 0, err
	}
	puts := beginPuts(other)
	defer puts.finish()
	time.Sleep(settle)
	killed := time.Now()
	if err := leader.End(syscall.SIGKILL); err != nil {
		return 0, 0, err
	}
	for deadline := time.After(limit); ; {
		select {
		case answer := <-puts.answers:
			if answer.sent.After(killed) {
				return answer.came.Sub(killed), puts.finish(), leader.Start()
			}
		case <-deadline:
			return 0, 0, fmt.Errorf("no put was answered within %v of the kill", limit)
		}
	}
}

func afterTermination(c *cluster.Cluster) (gap, end time.Duration, err error) {
	leader, other, err := leaderAndOther(c)
	if err != nil {
		return 0, 0, err
	}
	watching, stop := context.WithCancel(context.Background())
	defer stop()
	client, err := cluster.Dial(leader)
	if err != nil {
		return 0, 0, err
	}
	defer client.Close()
	for i := range watches {
		// The client gives a stream of its own to each watch with other metadata.
		ctx := metadata.AppendToOutgoingContext(watching, "watch", fmt.Sprint(i))
		if created := <-client.Watch(clientv3.WithRequireLeader(ctx), fmt.Sprintf("watched/%d", i), clientv3.WithCreatedNotify()); !created.Created {
			return 0, 0, errors.New("a watch was not created")
		}
	}
	puts := beginPuts(other)
	defer puts.finish()
	time.Sleep(settle)
	began := time.Now()
	ended := make(chan error, 1)
	go func() {
		err := leader.Stop()
		end = time.Since(began)
		ended <- err
	}()
	last := began
	var down bool
	for enough := time.After(limit); ; {
		select {
		case err := <-ended:
			if err != nil {
				return 0, 0, err
			}
			down = true
			enough = time.After(3 * settle) // An election that the end has caused is over then.
		case answer := <-puts.answers:
			gap, last = max(gap, answer.came.Sub(last)), answer.came
		case <-enough:
			if !down {
				return 0, 0, fmt.Errorf("the leader did not end within %v", limit)
			}
			quiet := time.Since(last)
			if quiet > settle {
				return 0, 0, fmt.Errorf("no put is answered for %v", quiet)
			}
			return max(gap, quiet), end, leader.Start()
		}
	}
}
