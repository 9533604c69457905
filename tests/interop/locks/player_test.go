package locks

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	electionpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	lockpb "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/protobuf/proto"
)

// player is a client with one lease, which it never revokes. Its proposals are rising numbers.
type player struct {
	*lock
	random *rand.Rand
	lease  int64
	key    string
	value  int
	// The value of the last Campaign, and the last one that was proclaimed for the key of each create revision.
	asked      int
	proclaimed map[int64]int
}

func (l *lock) newPlayer(random *rand.Rand) *player {
	lease := l.grant()
	return &player{lock: l, random: fork(random), lease: lease, key: fmt.Sprintf("%s/%x", l.name, lease),
		value: 1, proclaimed: map[int64]int{}}
}

func (p *player) oneIn(n int) bool { return p.random.IntN(n) == 0 }

func (p *player) anyMember() *member { return p.subjects[p.random.IntN(len(p.subjects))] }

func (p *player) send(at *member, overJSON bool, method string, request, response proto.Message) *call {
	p.note("%s: %s with value %d at m%d, JSON %t", p.key, method, p.value, slices.Index(p.members, at), overJSON)
	p.calls.Add(1)
	return at.start(overJSON, method, request, response)
}

func (p *player) ask(at *member, overJSON bool) *call {
	p.asked = p.value
	if p.election {
		request := &electionpb.CampaignRequest{Name: []byte(p.name), Lease: p.lease, Value: []byte(strconv.Itoa(p.value))}
		return p.send(at, overJSON, "Election/Campaign", request, &electionpb.CampaignResponse{})
	}
	return p.send(at, overJSON, "Lock/Lock", &lockpb.LockRequest{Name: []byte(p.name), Lease: p.lease}, &lockpb.LockResponse{})
}

// finish waits for a call for a random time between 1 ms and 4 s, cancels it, and tells whether it has succeeded.
func (p *player) finish(c *call) bool {
	select {
	case <-c.done:
	case <-time.After(time.Millisecond << p.random.IntN(13)):
	}
	succeeded := c.stop()
	p.note("%s: the call has ended: %v", p.key, c.err)
	return succeeded
}

// place is the player's key, or nil.
func (p *player) place() *mvccpb.KeyValue {
	for _, kv := range read(p.awake, &pb.RangeRequest{Key: []byte(p.key)}).Kvs {
		return kv
	}
	return nil
}

// awaitPlace waits until the key has the player's value. It returns nil if the call ends before, or takes long.
func (p *player) awaitPlace(c *call) *mvccpb.KeyValue {
	for pause := time.Millisecond; pause < time.Second && !closed(c.done); pause *= 4 {
		time.Sleep(pause)
		if kv := p.place(); kv != nil && (!p.election || number(kv) == p.value) {
			return kv
		}
	}
	return nil
}

func (p *player) leaderKey(place *mvccpb.KeyValue) *electionpb.LeaderKey {
	return &electionpb.LeaderKey{Name: []byte(p.name), Key: place.Key, Rev: place.CreateRevision, Lease: p.lease}
}

func (p *player) proclaim(place *mvccpb.KeyValue) {
	p.value++
	request := &electionpb.ProclaimRequest{Leader: p.leaderKey(place), Value: []byte(strconv.Itoa(p.value))}
	if p.finish(p.send(p.anyMember(), p.oneIn(2), "Election/Proclaim", request, &electionpb.ProclaimResponse{})) {
		p.proclaimed[place.CreateRevision] = p.value
	} else {
		p.unanswered.Store(proposal{p.key, p.value}, true)
		p.value++
	}
}

// contend asks again and again, until it is told that it has won or `enough` is true. It returns the calls that it has
// stranded: they stay open and nobody listens, as behind a broken network.
func (p *player) contend(enough func() bool) (won bool, stranded []*call) {
	for first := true; !enough(); first = false {
		fresh := first || p.oneIn(2)
		if fresh {
			p.value++
		}
		c := p.ask(p.anyMember(), p.oneIn(2))
		// While a call has not reached the queue, it may take effect at any later time, and nothing can be said.
		if (first || p.election && fresh) && p.oneIn(2) {
			place := p.awaitPlace(c)
			for place != nil && p.election && p.oneIn(2) {
				p.proclaim(place)
			}
			if place != nil && first && p.oneIn(2) {
				p.note("%s: the call is stranded", p.key)
				stranded = append(stranded, c)
				continue
			}
		}
		if p.finish(c) {
			return true, stranded
		}
	}
	return false, stranded
}

// insist asks for a lock that nobody else wants, until it is told that it has won.
func (p *player) insist() {
	for !p.finish(p.ask(p.anyMember(), p.oneIn(2))) {
	}
}

// hold checks that the player holds the lock, before and after `meanwhile`. Then it gives the lock back.
func (p *player) hold(meanwhile func()) {
	p.wins.Add(1)
	if p.holders.Add(1) != 1 {
		p.complain("two holders: %s has won while another one holds", p.key)
	}
	place := p.asHolder()
	meanwhile()
	if later := p.asHolder(); place != nil && later != nil {
		if later.CreateRevision != place.CreateRevision {
			p.complain("two holders: the key %s was replaced while it held", p.key)
		}
		proposed := max(p.asked, p.proclaimed[later.CreateRevision])
		if p.election && number(later) < proposed && !p.isUnanswered(later) {
			p.complain("a value goes back: the winner %s has %d, not %d", p.key, number(later), proposed)
		}
	}
	p.holders.Add(-1)
	for place != nil && !p.finish(p.release(place)) {
	}
}

func (p *player) asHolder() *mvccpb.KeyValue {
	queue := p.queue(p.name)
	if len(queue) == 0 || string(queue[0].Key) != p.key {
		p.complain("two holders: %s was told that it has won, but is not the first of %v", p.key, queue)
		return nil
	}
	return queue[0]
}

func (p *player) release(place *mvccpb.KeyValue) *call {
	if p.election {
		request := &electionpb.ResignRequest{Leader: p.leaderKey(place)}
		return p.send(p.anyMember(), p.oneIn(2), "Election/Resign", request, &electionpb.ResignResponse{})
	}
	return p.send(p.anyMember(), p.oneIn(2), "Lock/Unlock", &lockpb.UnlockRequest{Key: place.Key}, &lockpb.UnlockResponse{})
}
