package main

import (
	"fmt"
	"os"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// recordAuthDowngrade records a member with authentication enabled and a downgrade to 3.6 in progress.
func recordAuthDowngrade(out sample) {
	m := start(prepareSingle(*etcd, tempDir()))
	putNumbered(m, 1, 5)
	m.addUser("root", "root")
	m.addUser("bob", "writer")
	m.permit("writer", "readwrite", "b", "c")
	must(m.AuthEnable(ctx))
	root, bob := connect(m.server, "root"), connect(m.server, "bob")
	bob.put("bkey", "by-bob")
	must(root.Downgrade(ctx, clientv3.DowngradeEnable, "3.6"))
	await("storage version 3.6", func() bool { return must(m.server.Versions()).Storage == "3.6.0" })
	root.Close()
	bob.Close()
	m.stop()
	out.pack("datadir.tar.gz", m.server.DataDir)
	listRecords(out, m.server.DataDir)
}

// recordStaleDatabase records a member of etcd 3.5 whose database was replaced by a copy from before both snapshots.
func recordStaleDatabase(out sample) {
	m := start(prepareSingle(*etcd35, tempDir(), "--snapshot-count=10"))
	out.number("member_id", m.status().Header.MemberId)
	putNumbered(m, 1, 3)
	m.stop()
	stale := must(os.ReadFile(m.database()))
	m = start(m.server)
	putNumbered(m, 4, 24)
	m.stop()
	check(os.WriteFile(m.database(), stale, 0o600))
	out.pack("datadir.tar.gz", m.server.DataDir)
}

func putNumbered(m member, first, last int) {
	for i := first; i <= last; i++ {
		m.put(fmt.Sprint("k", i), fmt.Sprint("v", i))
	}
}
