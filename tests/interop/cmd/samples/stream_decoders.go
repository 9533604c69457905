package main

import (
	"context"
	"encoding/binary"
	"math"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/version"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v2stats"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// decodeMessageStream reads length-prefixed messages. It drops link heartbeats, which have no sender.
func decodeMessageStream(body []byte) (messages []*raftpb.Message) {
	for len(body) > 0 {
		end := 8 + binary.BigEndian.Uint64(body)
		if message := decode(body[8:end], &raftpb.Message{}); message.GetFrom() != 0 {
			messages = append(messages, message)
		}
		body = body[end:]
	}
	return messages
}

// decodeAppendStream reads a "msgapp" stream. etcd does not export that decoder, so the stream is served to etcd's
// transport, followed by a message that marks the end.
func decodeAppendStream(body []byte) (messages []*raftpb.Message) {
	const (
		local, remote = 7, 8 // The short form of a message gets these ids. The test uses the same ones.
		longForm      = 2
		endTerm       = uint64(math.MaxUint64)
	)
	end := must(proto.Marshal(&raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: proto.Uint64(endTerm)}))
	body = slices.Concat(body, binary.BigEndian.AppendUint64([]byte{longForm}, uint64(len(end))), end)
	peer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.Contains(r.URL.Path, "/msgapp/") {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("X-Server-Version", version.Version)
		must(w.Write(body))
		check(http.NewResponseController(w).Flush())
		<-r.Context().Done()
	}))
	defer peer.Close()

	received := make(inbox)
	transport := &rafthttp.Transport{
		Logger:      zap.NewNop(),
		ID:          local,
		Raft:        received,
		ServerStats: v2stats.NewServerStats("", ""),
		LeaderStats: v2stats.NewLeaderStats(zap.NewNop(), ""),
	}
	check(transport.Start())
	defer transport.Stop()
	transport.AddPeer(remote, []string{peer.URL})
	for {
		select {
		case message := <-received:
			if message.GetTerm() == endTerm {
				return messages
			}
			messages = append(messages, message)
		case <-ctx.Done():
			panic("etcd's transport did not reach the end of a stream; record peer-streams again")
		}
	}
}

// An inbox takes the place of raft behind a transport.
type inbox chan *raftpb.Message

func (i inbox) Process(_ context.Context, message *raftpb.Message) error {
	i <- message
	return nil
}

func (inbox) IsIDRemoved(uint64) bool                    { return false }
func (inbox) ReportUnreachable(uint64)                   {}
func (inbox) ReportSnapshot(uint64, raft.SnapshotStatus) {}
