package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"

	"go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// recordLostRoot records a compacted database in whose newest commit the bucket "key" has only its last leaf.
func recordLostRoot(out sample) {
	m := start(prepareSingle(*etcd, tempDir(), "--backend-batch-limit=25", "--unsafe-no-fsync"))
	for i := range 700 {
		m.put(fmt.Sprint("key", i%300), strings.Repeat("v", 30+i%200))
		if i%19 == 18 {
			m.delete(fmt.Sprint("key", (i-7)%300))
		}
		if i == 610 {
			m.compact(m.revision())
		}
	}
	for _, kv := range must(m.Get(ctx, "", clientv3.WithPrefix())).Kvs {
		out.line("keys.txt", "%s %d", kv.Key, kv.ModRevision)
	}
	m.stop()

	list, root := commitAgain(m.database())
	content := must(os.ReadFile(m.database()))
	pages := slices.Collect(slices.Chunk(content, 4096))
	// The header and the elements of a branch page have 16 bytes each. An element ends with the number of its child.
	children := int(binary.LittleEndian.Uint16(pages[root][10:]))
	leaf := binary.LittleEndian.Uint64(pages[root][16+16*children-8:])
	// In the list of buckets, the root of a bucket follows its name.
	at := bytes.Index(pages[list], binary.LittleEndian.AppendUint64([]byte("key"), root))
	if at < 0 {
		log.Panicf("page %d does not name the root of the bucket key; record on a machine with 4 KiB pages", list)
	}
	binary.LittleEndian.PutUint64(pages[list][at+len("key"):], leaf)

	out.number("bucket_list_page", list)
	damaged := sample(tempDir())
	damaged.write("db", content)
	out.pack("db.tar.gz", string(damaged))
}

// commitAgain adds a commit with the same rows. It returns the pages of the new list of buckets and of the root of "key".
func commitAgain(path string) (list, root uint64) {
	db := must(bbolt.Open(path, 0o600, nil))
	defer db.Close()
	check(db.Update(func(tx *bbolt.Tx) error {
		meta := tx.Bucket([]byte("meta"))
		return meta.Put([]byte("term"), bytes.Clone(meta.Get([]byte("term"))))
	}))
	check(db.View(func(tx *bbolt.Tx) error {
		list, root = uint64(tx.Cursor().Bucket().Root()), uint64(tx.Bucket([]byte("key")).Root())
		return nil
	}))
	return list, root
}
