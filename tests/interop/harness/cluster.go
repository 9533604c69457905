package harness

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"
)

// StartCluster starts one member for each program, waits until all are ready, and kills them at the end of the test.
// `prepare` adds what the test needs to a member's options, and returns the result of New.
func StartCluster(t testing.TB, programs []string, prepare func(program string, options Options) *Server) (members []*Server) {
	t.Helper()
	options, initial := make([]Options, len(programs)), make([]string, len(programs))
	for i := range programs {
		options[i] = Options{Name: fmt.Sprint("m", i), Ports: FreePorts(t)}
		initial[i] = fmt.Sprintf("m%d=http://%s:%d", i, Loopback, options[i].Ports.Peer)
	}
	var started sync.WaitGroup
	for i, program := range programs {
		options[i].InitialCluster = strings.Join(initial, ",")
		member := prepare(program, options[i])
		members = append(members, member)
		started.Go(func() {
			if err := member.Start(); err != nil {
				t.Error(err)
			}
		})
	}
	if started.Wait(); t.Failed() {
		t.FailNow()
	}
	return members
}

// Retry repeats a request until it succeeds, each time through the connection that `pick` returns.
func Retry[C, T any](pick func() C, request func(context.Context, C) (T, error)) T {
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(20 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		answer, err := request(ctx, pick())
		cancel()
		if err == nil {
			return answer
		}
		if time.Now().After(deadline) {
			panic(fmt.Sprintf("a request has failed for two minutes: %v", err))
		}
	}
}

// Eventually ends the test unless the condition holds within a minute.
func Eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting for: %s", what)
		}
	}
}
