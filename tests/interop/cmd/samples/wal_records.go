package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/fileutil"
	"go.etcd.io/etcd/server/v3/storage/wal"
	"go.etcd.io/etcd/server/v3/storage/wal/walpb"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// The WAL of every sample fits into one segment.
const segment = "member/wal/0000000000000000-0000000000000000.wal"

// A frame is a record with its position in the segment.
type frame struct {
	*walpb.Record
	begin, end int64
}

// readFrames returns what etcd's decoder reads before the end of the WAL or the first error.
func readFrames(dataDir string) ([]frame, error) {
	file := must(os.Open(filepath.Join(dataDir, segment)))
	defer file.Close()
	decoder := wal.NewDecoder(fileutil.NewFileReader(file))
	var frames []frame
	for {
		record, begin := &walpb.Record{}, decoder.LastOffset()
		if err := decoder.Decode(record); errors.Is(err, io.EOF) {
			return frames, nil
		} else if err != nil {
			return frames, err
		}
		frames = append(frames, frame{record, begin, decoder.LastOffset()})
	}
}

func decode[M proto.Message](data []byte, message M) M {
	check(proto.Unmarshal(data, message))
	return message
}

func (f frame) describe() (kind, fields string) {
	switch f.GetType() {
	case wal.MetadataType:
		owner := decode(f.Data, &pb.Metadata{})
		return "metadata", fmt.Sprintf("NodeID=%x ClusterID=%x", owner.GetNodeID(), owner.GetClusterID())
	case wal.EntryType:
		entry, entryType := decode(f.Data, &raftpb.Entry{}), "absent(0)"
		if entry.Type != nil {
			entryType = fmt.Sprintf("%d", entry.GetType())
		}
		return "entry", fmt.Sprintf("Term=%d Index=%d Type=%s Data=%x", entry.GetTerm(), entry.GetIndex(), entryType, entry.Data)
	case wal.StateType:
		state := decode(f.Data, &raftpb.HardState{})
		return "state", fmt.Sprintf("Term=%d Vote=%x Commit=%d", state.GetTerm(), state.GetVote(), state.GetCommit())
	case wal.SnapshotType:
		marker := decode(f.Data, &walpb.Snapshot{})
		confState := must(proto.Marshal(marker.ConfState))
		return "snapshot", fmt.Sprintf("Index=%d Term=%d ConfState=%x", marker.GetIndex(), marker.GetTerm(), confState)
	}
	return "crc", ""
}

func listRecords(out sample, dataDir string) {
	frames := must(readFrames(dataDir))
	for _, f := range frames {
		kind, fields := f.describe()
		padding := int(f.end-f.begin) - 8 - proto.Size(f.Record)
		out.line("wal-records.txt", "@%-8d %-8s crc=%08x pad=%d %s", f.begin, kind, f.GetCrc(), padding, fields)
	}
	out.line("wal-records.txt", "EOF: %d records, chain ok", len(frames))
}

// withExplicitEntryTypes writes a WAL again with etcd's encoder, and sets the type of normal entries, which the
// server omits. It returns the new data directory.
func withExplicitEntryTypes(dataDir string) string {
	target := tempDir()
	var writer *wal.WAL
	for _, f := range must(readFrames(dataDir)) {
		switch f.GetType() {
		case wal.MetadataType:
			writer = must(wal.Create(zap.NewNop(), filepath.Join(target, "member/wal"), f.Data))
		case wal.EntryType:
			entry := decode(f.Data, &raftpb.Entry{})
			entry.Type = entry.GetType().Enum()
			check(writer.Save(&raftpb.HardState{}, []*raftpb.Entry{entry}))
		case wal.StateType:
			check(writer.Save(decode(f.Data, &raftpb.HardState{}), nil))
		case wal.SnapshotType:
			// Create has written the marker of index 0.
			if marker := decode(f.Data, &walpb.Snapshot{}); marker.GetIndex() > 0 {
				check(writer.SaveSnapshot(marker))
			}
		}
	}
	check(writer.Close())
	return target
}
