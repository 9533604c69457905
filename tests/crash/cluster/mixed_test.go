package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Clusters of etcdppd and a real etcd do everything that a cluster of one program does, whoever leads.
func TestMixedClusters(t *testing.T) {
	ours, reference := harness.Subject(t), harness.Reference(t)
	for name, programs := range map[string][]string{
		"two etcd": {reference, reference, ours},
		"one etcd": {reference, ours, ours},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			testMixedCluster(t, start(t, Options{Programs: programs, Flags: []string{"--snapshot-count", "100", "--snapshot-catchup-entries", "10"}}), ours, reference)
		})
	}
}

func testMixedCluster(t *testing.T, c *Cluster, ours, reference string) {
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	steps := mixed{t: t, c: c, ctx: ctx}
	for _, m := range c.Members {
		steps.lead(m)
		steps.write()
		steps.leases()
		steps.watch()
		steps.compact()
		steps.alarm()
		steps.askAboutUsers(m)
		steps.agree("as leader: " + m.Name)
	}
	steps.downgrade()
	for _, program := range []string{ours, reference} {
		steps.learner(program)
	}
	// Each program sends a snapshot to the other one.
	for _, pair := range [][2]string{{ours, reference}, {reference, ours}} {
		steps.snapshot(pair[0], pair[1])
	}
	steps.write()
	steps.agree("at the end")
}

// mixed holds what the steps of a test share. A step that fails ends the test.
type mixed struct {
	t     *testing.T
	c     *Cluster
	ctx   context.Context
	count int
}

func (s *mixed) must(what string, err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}

// askAboutUsers asks what etcd sends through the log although it changes nothing. All members must go on.
func (s *mixed) askAboutUsers(m *Member) {
	_, err := m.Client().AuthStatus(s.call())
	s.must("auth status", err)
	_, err = m.Client().UserList(s.call())
	s.must("user list", err)
	_, err = m.Client().RoleList(s.call())
	s.must("role list", err)
	_, err = m.Client().AuthDisable(s.call())
	s.must("auth disable", err)
	if _, err = m.Client().UserGet(s.call(), "nobody"); !errors.Is(err, rpctypes.ErrUserNotFound) {
		s.t.Fatalf("user get: %v", err)
	}
	if _, err = m.Client().RoleGet(s.call(), "none"); !errors.Is(err, rpctypes.ErrRoleNotFound) {
		s.t.Fatalf("role get: %v", err)
	}
}

// call is a context for one call.
func (s *mixed) call() context.Context {
	ctx, cancel := context.WithTimeout(s.ctx, callTimeout)
	s.t.Cleanup(cancel)
	return ctx
}

func (s *mixed) leader() *Member {
	s.t.Helper()
	leader, err := s.c.Leader(s.call())
	s.must("find the leader", err)
	return leader
}

func (s *mixed) lead(m *Member) {
	s.t.Helper()
	leader := s.leader()
	if leader == m {
		return
	}
	_, err := leader.Client().MoveLeader(s.call(), m.ID)
	s.must(fmt.Sprintf("move the leader from %s to %s", leader.Name, m.Name), err)
	if now := s.leader(); now != m {
		s.t.Fatalf("%s leads after MoveLeader to %s", now.Name, m.Name)
	}
}

func (s *mixed) agree(when string) {
	s.t.Helper()
	report, err := s.c.AwaitAgreement(s.call())
	s.must(when, err)
	s.t.Logf("%s: all members have %s", when, report)
}

// write through every member, and read the result at once through every other one.
func (s *mixed) write() {
	s.t.Helper()
	for _, writer := range s.c.Members {
		s.count++
		key, value := fmt.Sprintf("key/%d", s.count%7), fmt.Sprint(s.count)
		put, err := writer.Client().Put(s.call(), key, value)
		s.must("put through "+writer.Name, err)
		for _, reader := range s.c.Members {
			got, err := reader.Client().Get(s.call(), key)
			s.must("get through "+reader.Name, err)
			if len(got.Kvs) != 1 || string(got.Kvs[0].Value) != value || got.Kvs[0].ModRevision != put.Header.Revision {
				s.t.Fatalf("%s reads %v behind the put of %s=%s at %d through %s", reader.Name, got.Kvs, key, value, put.Header.Revision, writer.Name)
			}
		}
		for i, want := range []bool{true, false} {
			swapped, err := writer.Client().Txn(s.call()).If(clientv3.Compare(clientv3.Value(key), "=", value)).
				Then(clientv3.OpPut(key, value+" swapped")).Else(clientv3.OpGet(key)).Commit()
			s.must("transaction through "+writer.Name, err)
			if swapped.Succeeded != want {
				s.t.Fatalf("transaction %d through %s: succeeded is %v", i, writer.Name, swapped.Succeeded)
			}
		}
	}
}

// leases are granted, renewed, listed, looked at and revoked through every member.
func (s *mixed) leases() {
	s.t.Helper()
	for _, owner := range s.c.Members {
		lease, err := owner.Client().Grant(s.call(), 60)
		s.must("grant a lease through "+owner.Name, err)
		key := fmt.Sprintf("leased/%x", lease.ID)
		_, err = owner.Client().Put(s.call(), key, "", clientv3.WithLease(lease.ID))
		s.must("put with a lease through "+owner.Name, err)
		for _, other := range s.c.Members {
			began := time.Now()
			renewed, err := other.Client().KeepAliveOnce(s.call(), lease.ID)
			s.must("renew a lease through "+other.Name, err)
			if renewed.TTL != 60 {
				s.t.Fatalf("%s renewed a lease of 60 s to %d s", other.Name, renewed.TTL)
			}
			left, err := other.Client().TimeToLive(s.call(), lease.ID, clientv3.WithAttachedKeys())
			s.must("look at a lease through "+other.Name, err)
			if float64(left.TTL) < 59-time.Since(began).Seconds() || left.GrantedTTL != 60 || len(left.Keys) != 1 || string(left.Keys[0]) != key {
				s.t.Fatalf("%s says of a renewed lease of 60 s with one key: %+v", other.Name, left)
			}
		}
		_, err = s.c.Members[s.count%len(s.c.Members)].Client().Revoke(s.call(), lease.ID)
		s.must("revoke a lease", err)
		got, err := owner.Client().Get(s.call(), key)
		s.must("get through "+owner.Name, err)
		if len(got.Kvs) != 0 {
			s.t.Fatalf("%s still has the key of a revoked lease", owner.Name)
		}
	}
	// One that nobody renews runs out.
	short, err := s.c.Members[s.count%len(s.c.Members)].Client().Grant(s.call(), 1)
	s.must("grant a short lease", err)
	_, err = s.c.Members[0].Client().Put(s.call(), "short", "", clientv3.WithLease(short.ID))
	s.must("put with a short lease", err)
	for _, m := range s.c.Members {
		for end := s.call(); ; time.Sleep(50 * time.Millisecond) {
			got, err := m.Client().Get(end, "short")
			s.must("wait on "+m.Name+" for the end of a lease of 1 s", err)
			if len(got.Kvs) == 0 {
				break
			}
		}
	}
}

// watch through every member what one of them writes.
func (s *mixed) watch() {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.call())
	defer cancel()
	var watches []clientv3.WatchChan
	for _, m := range s.c.Members {
		watches = append(watches, m.Client().Watch(ctx, "watched", clientv3.WithCreatedNotify()))
		if created := <-watches[len(watches)-1]; !created.Created {
			s.t.Fatalf("watch through %s: %+v", m.Name, created)
		}
	}
	for i := range 20 {
		_, err := s.c.Members[i%len(s.c.Members)].Client().Put(s.call(), "watched", fmt.Sprint(i))
		s.must("put", err)
	}
	for i, watch := range watches {
		for next := 0; next < 20; {
			answer, open := <-watch
			if !open || answer.Err() != nil {
				s.t.Fatalf("watch through %s, after %d of 20 events: %v", s.c.Members[i].Name, next, answer.Err())
			}
			for _, event := range answer.Events {
				if string(event.Kv.Value) != fmt.Sprint(next) {
					s.t.Fatalf("watch through %s: event %d is %s", s.c.Members[i].Name, next, event.Kv.Value)
				}
				next++
			}
		}
	}
}

func (s *mixed) compact() {
	s.t.Helper()
	m := s.c.Members[s.count%len(s.c.Members)]
	got, err := m.Client().Get(s.call(), "key")
	s.must("get", err)
	_, err = m.Client().Compact(s.call(), got.Header.Revision-5, clientv3.WithCompactPhysical())
	s.must("compact through "+m.Name, err)
	for _, m := range s.c.Members {
		for end := s.call(); ; time.Sleep(10 * time.Millisecond) {
			_, err := m.Client().Get(end, "key", clientv3.WithRev(got.Header.Revision-6), clientv3.WithSerializable())
			if errors.Is(err, rpctypes.ErrCompacted) {
				break
			}
			s.must("wait on "+m.Name+" for the compaction", err)
		}
	}
}

// alarm: each member refuses writes while one has the alarm NOSPACE.
func (s *mixed) alarm() {
	s.t.Helper()
	for _, m := range s.c.Members {
		conn := m.Client().ActiveConnection()
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: m.ID, Alarm: pb.AlarmType_NOSPACE}
		_, err := pb.NewMaintenanceClient(conn).Alarm(s.call(), alarm)
		s.must("raise an alarm through "+m.Name, err)
	}
	for _, m := range s.c.Members {
		for end := s.call(); ; time.Sleep(10 * time.Millisecond) {
			_, err := m.Client().Put(end, "no space", "")
			if errors.Is(err, rpctypes.ErrNoSpace) {
				break
			}
			// A follower may have applied the alarm a moment later.
			s.must("wait until "+m.Name+" refuses writes", err)
		}
		list, err := m.Client().AlarmList(s.call())
		s.must("list alarms", err)
		if len(list.Alarms) != len(s.c.Members) {
			s.t.Fatalf("%s lists the alarms %v", m.Name, list.Alarms)
		}
	}
	m := s.c.Members[s.count%len(s.c.Members)]
	_, err := m.Client().AlarmDisarm(s.call(), &clientv3.AlarmMember{})
	s.must("disarm through "+m.Name, err)
	for _, m := range s.c.Members {
		for end := s.call(); ; time.Sleep(10 * time.Millisecond) {
			if _, err = m.Client().Put(end, "space", ""); err == nil {
				break
			}
			if !errors.Is(err, rpctypes.ErrNoSpace) {
				s.must("put through "+m.Name+" after the alarm", err)
			}
		}
	}
}

// downgrade: enabled through one member, seen and cancelled through others.
func (s *mixed) downgrade() {
	s.t.Helper()
	for i, m := range s.c.Members {
		// After a cancelled downgrade, the version of the cluster may need a moment to rise again.
		end := s.call()
		_, err := m.Client().Downgrade(end, clientv3.DowngradeValidate, "3.6.0")
		for err != nil && strings.Contains(err.Error(), "invalid downgrade target version") {
			time.Sleep(50 * time.Millisecond)
			_, err = m.Client().Downgrade(end, clientv3.DowngradeValidate, "3.6.0")
		}
		s.must("validate a downgrade through "+m.Name, err)
		_, err = m.Client().Downgrade(s.call(), clientv3.DowngradeEnable, "3.6.0")
		s.must("enable a downgrade through "+m.Name, err)
		for _, other := range s.c.Members {
			for end := s.call(); ; time.Sleep(10 * time.Millisecond) {
				status, err := other.Client().Status(end, other.Endpoint())
				s.must("wait until "+other.Name+" knows of the downgrade", err)
				if status.DowngradeInfo.GetEnabled() && strings.HasPrefix(status.DowngradeInfo.GetTargetVersion(), "3.6") {
					break
				}
			}
		}
		next := s.c.Members[(i+1)%len(s.c.Members)]
		_, err = next.Client().Downgrade(s.call(), clientv3.DowngradeCancel, "")
		s.must("cancel the downgrade through "+next.Name, err)
		for _, other := range s.c.Members {
			for end := s.call(); ; time.Sleep(10 * time.Millisecond) {
				status, err := other.Client().Status(end, other.Endpoint())
				s.must("wait until "+other.Name+" knows that the downgrade is cancelled", err)
				if !status.DowngradeInfo.GetEnabled() {
					break
				}
			}
		}
	}
}

// learner: a new member learns, is promoted, votes, and goes.
func (s *mixed) learner(program string) {
	s.t.Helper()
	through := s.leader()
	learner, err := s.c.Join(s.call(), through, program, true)
	s.must("a learner joins", err)
	for end := s.call(); ; time.Sleep(20 * time.Millisecond) {
		if _, err = through.Client().MemberPromote(end, learner.ID); err == nil {
			break
		}
		if !errors.Is(err, rpctypes.ErrMemberLearnerNotReady) {
			s.must("promote a learner", err)
		}
	}
	s.agree("with a fourth member")
	s.write()
	s.must("remove the fourth member", s.c.Remove(s.call(), through, learner))
	s.write()
}

// snapshot: a member of one program needs a snapshot of a leader of the other one.
func (s *mixed) snapshot(from, to string) {
	s.t.Helper()
	leader, behind := s.first(from), s.first(to)
	s.lead(leader)
	s.must("stop "+behind.Name, behind.End(syscall.SIGTERM))
	var writers sync.WaitGroup
	for writer := range 10 {
		writers.Go(func() {
			for i := range 30 {
				if _, err := leader.Client().Put(s.ctx, fmt.Sprintf("missed/%d", writer), strings.Repeat("x", i)); err != nil {
					s.t.Errorf("put while a member is down: %v", err)
					return
				}
			}
		})
	}
	writers.Wait()
	log, err := os.Stat(behind.LogFile())
	s.must("look at the log of "+behind.Name, err)
	before := log.Size()
	s.must("start "+behind.Name, behind.Start())
	s.agree(fmt.Sprintf("after a snapshot from %s to %s", leader.Name, behind.Name))
	// Both programs write this line.
	if log, err := os.ReadFile(behind.LogFile()); err != nil || !strings.Contains(string(log[before:]), "received and saved database snapshot") {
		s.t.Fatalf("%s needed no snapshot, so this test shows nothing (%v)", behind.Name, err)
	}
}

// first member that runs this program.
func (s *mixed) first(program string) *Member {
	for _, m := range s.c.Members {
		if m.Binary == program {
			return m
		}
	}
	s.t.Fatalf("no member runs %s", program)
	return nil
}
