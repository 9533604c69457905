package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"go.etcd.io/raft/v3/raftpb"

	"etcdpp.test/interop/harness"
)

// A stream is the body of a response to GET /raft/stream/<kind>/<member>.
type stream struct {
	kind string
	body bytes.Buffer
}

// A tap copies the streams that pass its proxies. Read them after the proxies are closed.
type tap struct {
	mutex   sync.Mutex
	streams []*stream
}

func loopbackURL(port int) string { return fmt.Sprintf("http://%s:%d", harness.Loopback, port) }

func (t *tap) proxyTo(port int) *httptest.Server {
	proxy := httputil.NewSingleHostReverseProxy(must(url.Parse(loopbackURL(port))))
	proxy.ErrorLog = log.New(io.Discard, "", 0) // Members are stopped on purpose.
	proxy.ModifyResponse = func(response *http.Response) error {
		kind, isStream := strings.CutPrefix(path.Dir(response.Request.URL.Path), "/raft/stream/")
		if isStream && response.StatusCode == http.StatusOK {
			copied := &stream{kind: kind}
			response.Body = struct {
				io.Reader
				io.Closer
			}{io.TeeReader(response.Body, &copied.body), response.Body}
			t.mutex.Lock()
			defer t.mutex.Unlock()
			t.streams = append(t.streams, copied)
		}
		return nil
	}
	return httptest.NewServer(proxy)
}

// recordPeerStreams records the raft streams of three members, and the messages in each.
func recordPeerStreams(out sample) {
	var traffic tap
	runCluster(&traffic)
	files := sample(tempDir())
	for i, s := range traffic.streams {
		decodeStream := decodeMessageStream
		if s.kind == "msgapp" {
			decodeStream = decodeAppendStream
		}
		var text bytes.Buffer
		for _, message := range decodeStream(s.body.Bytes()) {
			describeMessage(&text, message)
		}
		files.write(fmt.Sprintf("%02d.%s", i, s.kind), s.body.Bytes())
		files.write(fmt.Sprintf("%02d.txt", i), text.Bytes())
	}
	out.pack("streams.tar.gz", string(files))
}

// runCluster causes elections, forwarded writes and reads, leadership transfers, and followers that catch up.
func runCluster(traffic *tap) {
	var options []harness.Options
	var cluster []string
	for _, name := range []string{"m1", "m2", "m3"} {
		ports := freePorts()
		proxy := traffic.proxyTo(ports.Peer)
		defer proxy.Close()
		defer proxy.CloseClientConnections()
		options = append(options, harness.Options{Name: name, DataDir: tempDir(), Ports: ports, AdvertisePeerURL: proxy.URL})
		cluster = append(cluster, name+"="+proxy.URL)
	}
	members := make([]member, len(options))
	var starting sync.WaitGroup
	for i := range options {
		options[i].InitialCluster = strings.Join(cluster, ",")
		starting.Go(func() { members[i] = start(harness.Prepare(*etcd, options[i])) })
	}
	starting.Wait()

	for range 2 {
		for _, m := range members {
			putNumbered(m, 1, 25)
			m.put("large", strings.Repeat("L", 3000))
			must(m.Get(ctx, "large"))
		}
		leader := slices.IndexFunc(members, func(m member) bool {
			status := m.status()
			return status.Leader == status.Header.MemberId
		})
		successor := members[(leader+1)%len(members)]
		must(members[leader].MoveLeader(ctx, successor.status().Header.MemberId))
		members[leader].stop()
		putNumbered(successor, 1, 10)
		members[leader] = start(members[leader].server)
	}
	for _, m := range members {
		m.stop()
	}
}

func describeMessage(out io.Writer, m *raftpb.Message) {
	fmt.Fprintf(out, "%s to=%d from=%d term=%d log_term=%d index=%d commit=%d reject=%t hint=%d context=%x", m.GetType(),
		m.GetTo(), m.GetFrom(), m.GetTerm(), m.GetLogTerm(), m.GetIndex(), m.GetCommit(), m.GetReject(), m.GetRejectHint(), m.Context)
	for _, entry := range m.Entries {
		fmt.Fprintf(out, " %s/%d/%d/%x", entry.GetType(), entry.GetTerm(), entry.GetIndex(), entry.Data)
	}
	fmt.Fprintln(out)
}
