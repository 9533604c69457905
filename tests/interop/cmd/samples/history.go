package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
	"go.uber.org/zap"
)

// recordHistory records a member that has rows in every bucket, and what etcd says about each of its revisions.
func recordHistory(out sample) {
	m := start(prepareSingle(*etcd, tempDir(), "--snapshot-count=100"))
	must(m.AlarmList(ctx))
	writeKeys(m)
	writeTransactions(m)
	writeLeases(m)
	writeUsers(m)

	learner := must(m.MemberAddAsLearner(ctx, []string{loopbackURL(freePort())})).Member.ID
	must(m.MemberUpdate(ctx, learner, []string{loopbackURL(freePort())}))
	must(m.MemberRemove(ctx, learner))
	out.number("removed_member", learner)
	out.number("removal_index", m.status().RaftIndex)

	writeAroundCompactions(m)

	maintenance := pb.NewMaintenanceClient(m.ActiveConnection())
	must(maintenance.Alarm(ctx, &pb.AlarmRequest{
		Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE, MemberID: m.status().Header.MemberId,
	}))
	m.putIsRefused("no-space", rpctypes.ErrNoSpace)

	recordRevisions(out, m)
	out.line("lease-list.json", "%s", must(json.Marshal(must(m.Leases(ctx)))))
	out.number("auth_revision", must(m.AuthStatus(ctx)).AuthRevision)
	out.number("database_hash", must(maintenance.Hash(ctx, &pb.HashRequest{})).Hash)
	status := m.status()
	out.number("member_id", status.Header.MemberId)
	out.number("cluster_id", status.Header.ClusterId)
	out.number("last_index", status.RaftIndex)
	recordSnapshot(out, m)
	m.stop()

	out.pack("datadir.tar.gz", m.server.DataDir)
	out.pack("wal-explicit-type.tar.gz", withExplicitEntryTypes(m.server.DataDir))
	listRecords(out, m.server.DataDir)
	listRows(out, m.database())
}

func writeKeys(m member) {
	for i := 1; i <= 40; i++ {
		m.put(fmt.Sprintf("k%02d", i), fmt.Sprint("v", i))
	}
	for i := range 10 {
		m.put("k01", fmt.Sprint("overwritten-", i))
	}
	m.put("deleted", "for good")
	m.delete("deleted")
	for range 3 {
		m.put("recreated", "first")
		m.put("recreated", "second")
		m.delete("recreated")
	}
	m.put("recreated", "last")
	for i := range 5 {
		m.put(fmt.Sprint("range/", i), "deleted in one revision")
	}
	m.delete("range/", clientv3.WithPrefix())
	m.put("empty", "")
	m.put("binary\x01key", "\xff\xfe\x00value")
	m.put("large", strings.Repeat("L", 9000))
}

func writeTransactions(m member) {
	put, del, get := clientv3.OpPut, clientv3.OpDelete, clientv3.OpGet
	must(m.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision("k02"), ">", 0)).
		Then(put("k02", "yes"), put("k03", "yes"), del("k04"), get("k02")).Else(put("k02", "no")).Commit())
	must(m.Txn(ctx).If(clientv3.Compare(clientv3.Value("k05"), "=", "other")).
		Then(put("k05", "yes")).Else(put("k05", "no"), del("k11"), put("k06", "no"), get("k05")).Commit())
	nested := clientv3.OpTxn(nil, []clientv3.Op{put("new2", "b"), put("new3", "c")}, nil)
	must(m.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision("new1"), "=", 0)).Then(put("new1", "a"), nested).Commit())
}

// writeLeases leaves one lease without keys and one with two. A third is revoked, and a fourth expires.
func writeLeases(m member) {
	grant := func(seconds int64, keys ...string) clientv3.LeaseID {
		id := must(m.Grant(ctx, seconds)).ID
		for _, key := range keys {
			m.put(key, "leased", clientv3.WithLease(id))
		}
		return id
	}
	grant(3600, "lk1", "lk2")
	grant(7200, "lk3", "lk2")
	m.put("lk1", "detached")
	must(m.Revoke(ctx, grant(600, "revoked2", "revoked1", "revoked3")))
	grant(3, "expired")
	await("the lease to expire", func() bool { return must(m.Get(ctx, "expired")).Count == 0 })
}

func writeUsers(m member) {
	m.addUser("root", "root")
	m.addUser("alice", "r1")
	m.permit("r1", "readwrite", "k", "l")
	m.permit("r1", "read", "foo", "")
	m.permit("r1", "write", "zz", "zzz")
	must(m.UserAddWithOptions(ctx, "nopw", "", &clientv3.UserAddOptions{NoPassword: true}))
	m.addUser("temporary", "r2")
	must(m.UserGrantRole(ctx, "alice", "r2"))
	must(m.UserDelete(ctx, "temporary"))
	must(m.RoleDelete(ctx, "r2"))

	must(m.AuthEnable(ctx))
	root, alice := connect(m.server, "root"), connect(m.server, "alice")
	defer root.Close()
	defer alice.Close()
	root.put("by-root", "yes")
	alice.put("k07", "by-alice")
	alice.putIsRefused("forbidden", rpctypes.ErrPermissionDenied)
	must(root.AuthDisable(ctx))
}

// writeAroundCompactions compacts at revision 47, and at the tombstone of revision 155. It ends at revision 203.
func writeAroundCompactions(m member) {
	m.compact(47)
	for i := 1; i <= 60; i++ {
		m.put(fmt.Sprintf("k%02d", i%14+1), fmt.Sprint("round2-", i))
	}
	for _, key := range []string{"k08", "k09", "k10"} {
		m.delete(key)
	}
	for _, key := range []string{"k08", "k10", "tombstone"} {
		m.put(key, "created")
	}
	m.delete("tombstone")
	m.compact(m.revision())

	for i := range 25 {
		m.put(fmt.Sprint("later/", i), fmt.Sprint("v", i))
	}
	m.delete("later/3")
	m.put("later/3", "recreated")
	m.delete("later/4")
	for i := range 20 {
		m.put("counter", fmt.Sprint(i))
	}
}

// recordRevisions asks for all keys and for their hash at every revision, and at one in the future.
func recordRevisions(out sample, m member) {
	ranges := sample(tempDir())
	for revision, last := int64(1), m.revision(); revision <= last+1; revision++ {
		asJSON := func(response any, err error) []byte {
			if errors.Is(err, rpctypes.ErrCompacted) || errors.Is(err, rpctypes.ErrFutureRev) {
				return must(json.Marshal(map[string]any{"rev": revision, "err": err.Error()}))
			}
			return must(json.Marshal(map[string]any{"rev": revision, "res": must(response, err)}))
		}
		ranges.line("ranges.jsonl", "%s", asJSON(m.Get(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(revision))))
		out.line("hashkv.jsonl", "%s", asJSON(m.HashKV(ctx, m.server.Endpoint(), revision)))
	}
	out.pack("ranges.tar.gz", string(ranges))
}

func recordSnapshot(out sample, m member) {
	stream := must(m.SnapshotWithVersion(ctx)).Snapshot
	defer stream.Close()
	out.write("snapshot.db", must(io.ReadAll(stream)))
	status := must(snapshot.NewV3(zap.NewNop()).Status(out.path("snapshot.db")))
	out.number("snapshot_hash", status.Hash)
	out.number("snapshot_revision", status.Revision)
	out.number("snapshot_keys", status.TotalKey)
	out.number("snapshot_size", status.TotalSize)
}

func listRows(out sample, path string) {
	db := must(bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true}))
	defer db.Close()
	check(db.View(func(tx *bbolt.Tx) error {
		out.number("key_rows", tx.Bucket([]byte("key")).Stats().KeyN)
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			out.line("buckets-hex.txt", "### bucket %s", name)
			return bucket.ForEach(func(key, value []byte) error {
				out.line("buckets-hex.txt", "%x %x", key, value)
				return nil
			})
		})
	}))
}
