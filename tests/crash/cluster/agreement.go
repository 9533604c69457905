package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
)

// QuickReconnection suits clients of members that are away often and briefly.
var QuickReconnection = grpc.WithConnectParams(grpc.ConnectParams{
	Backoff:           backoff.Config{BaseDelay: 5 * time.Millisecond, Multiplier: 1.2, MaxDelay: 50 * time.Millisecond},
	MinConnectTimeout: 2 * time.Second,
})

// AwaitAgreement waits until all members have applied the same entries and deleted the same revisions, and returns their common hash.
// It fails if the hashes of equal revisions differ, or if the members do not become equal in time.
func (c *Cluster) AwaitAgreement(ctx context.Context) (string, error) {
	for {
		report, same := c.compare(ctx)
		if same {
			return report, nil
		}
		select {
		case <-ctx.Done():
			return "", fmt.Errorf("the members differ:\n%s", report)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// compare the hashes of all members at the revision of the first one.
func (c *Cluster) compare(ctx context.Context) (string, bool) {
	call, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer cancel()
	report, first, same := "", "", true
	for _, m := range c.Members {
		answer, err := m.client.HashKV(call, m.Endpoint(), 0)
		if err != nil {
			report += fmt.Sprintf("%s: %v\n", m.Name, err)
			same = false
			continue
		}
		state := fmt.Sprintf("revision %d, compacted to %d, hash %08x at %d", answer.Header.Revision, answer.CompactRevision, answer.Hash,
			cmp.Or(answer.HashRevision, answer.Header.Revision)) // etcd 3.5 does not tell the first
		report += fmt.Sprintf("%s: %s\n", m.Name, state)
		if first == "" {
			first = state
		}
		same = same && state == first
	}
	if same {
		return first, true
	}
	return report, false
}
