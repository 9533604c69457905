package main

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/raft/v3/raftpb"
)

// recordWALDamage damages a WAL of 18 entries in twelve ways, and records what etcd does with each copy.
func recordWALDamage(out sample) {
	const sectorSize, lengthSize = 512, 8

	m := start(prepareSingle(*etcd, tempDir()))
	putNumbered(m, 1, 13)
	m.put("several-sectors", strings.Repeat("s", 3000))
	m.stop()
	intact := m.server.DataDir
	check(os.RemoveAll(filepath.Join(intact, "member/snap")))

	frames := must(readFrames(intact))
	entries := entriesOf(frames)
	middle, lastEntry, last := entries[6], entries[len(entries)-1], frames[len(frames)-1]
	sector := (lastEntry.begin/sectorSize + 2) * sectorSize
	garbage := bytes.Repeat([]byte{0xaa}, 64)
	hidden := last.end + 3*sectorSize
	out.number("hidden_garbage", hidden)

	for _, each := range []struct {
		name  string
		apply damage
	}{
		{"intact", func(*os.File) {}},
		{"torn-zero-sectors", zero(sector, last.end)},
		{"torn-hole-sector-mid-record", zero(sector, sector+sectorSize)},
		{"torn-truncated", truncate(sector + 16)},
		{"torn-short-length", truncate(lastEntry.begin + 5)},
		{"torn-length-only", zero(lastEntry.begin+lengthSize, last.end)},
		{"torn-length-too-big", overwrite(lastEntry.begin, binary.LittleEndian.AppendUint64(nil, 1<<30))},
		{"garbage-after-tail", overwrite(last.end, garbage)},
		{"garbage-beyond-zero-gap", overwrite(hidden, garbage)},
		{"zero-length-mid", zero(middle.begin, middle.begin+lengthSize)},
		{"crc-last-entry", flipBit(lastEntry.begin + 200)},
		{"crc-mid", flipBit(middle.begin + 28)},
		{"badproto-last", overwrite(last.begin+lengthSize, []byte{0x0f})}, // Protobuf has no wire type 7.
	} {
		directory := sparseCopy(intact)
		file := must(os.OpenFile(filepath.Join(directory, segment), os.O_RDWR, 0))
		each.apply(file)
		check(file.Close())
		out.pack(each.name+".tar.gz", directory)
		recordOutcome(out, each.name, directory)
	}
}

// recordOutcome records how far etcd's decoder reads, and whether the server starts and repairs the WAL.
func recordOutcome(out sample, name, dataDir string) {
	frames, _ := readFrames(dataDir) // Most copies end with an error.
	entries := entriesOf(frames)
	out.number(name+".valid_bytes", frames[len(frames)-1].end)
	out.number(name+".last_index", decode(entries[len(entries)-1].Data, &raftpb.Entry{}).GetIndex())

	starts, repairs := 0, 0
	server := prepareSingle(*etcd, dataDir)
	if err := server.Start(); err == nil {
		starts = 1
		server.Kill()
	} else if !strings.Contains(err.Error(), "ended before it was ready") {
		panic(err)
	}
	if fileutil.Exist(filepath.Join(dataDir, segment+".broken")) {
		repairs = 1
	}
	out.number(name+".starts", starts)
	out.number(name+".repairs", repairs)
}

func entriesOf(frames []frame) []frame {
	return slices.DeleteFunc(slices.Clone(frames), func(f frame) bool { return f.GetType() != wal.EntryType })
}

type damage func(*os.File)

func overwrite(offset int64, content []byte) damage {
	return func(file *os.File) { must(file.WriteAt(content, offset)) }
}

func zero(begin, end int64) damage { return overwrite(begin, make([]byte, end-begin)) }

func truncate(size int64) damage { return func(file *os.File) { check(file.Truncate(size)) } }

func flipBit(offset int64) damage {
	return func(file *os.File) {
		old := make([]byte, 1)
		must(file.ReadAt(old, offset))
		must(file.WriteAt([]byte{old[0] ^ 1}, offset))
	}
}
