// Package gateway compares the JSON gateway of etcdppd with that of a real etcd.
package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
)

const maxMismatches = 5

// pair is the server under test and a real etcd, which get the same requests.
type pair struct {
	t                  *testing.T
	seed               int64
	subject, reference *harness.Server
	client             http.Client

	mu         sync.Mutex
	mismatches int
}

func newPair(t *testing.T) *pair {
	p := &pair{t: t, seed: harness.IntEnv(t, "GATEWAY_SEED", 1), client: http.Client{Timeout: harness.CallTimeout}}
	p.subject = harness.Start(t, harness.Subject(t), harness.Options{})
	p.reference = harness.Start(t, harness.Reference(t), harness.Options{})
	p.subject.AwaitVersions(t)
	p.reference.AwaitVersions(t)
	return p
}

// ask sends a request to both servers at once.
func (p *pair) ask(path, body string, patience time.Duration) (subject, reference answer) {
	p.t.Helper()
	done := make(chan error, 1)
	go func() {
		var err error
		subject, err = post(&p.client, p.subject.ClientURL+path, body, patience)
		done <- err
	}()
	reference, err := post(&p.client, p.reference.ClientURL+path, body, patience)
	if err != nil {
		p.t.Fatalf("seed %d, etcd: POST %s %q: %v", p.seed, path, short(body), err)
	}
	if err := <-done; err != nil {
		p.t.Fatalf("seed %d, subject: POST %s %q: %v", p.seed, path, short(body), err)
	}
	return subject, reference
}

// same compares two answers, and stops the test after a few differences.
func (p *pair) same(path, body string, subject, reference answer) {
	if reflect.DeepEqual(subject, reference) {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mismatches++; p.mismatches <= maxMismatches {
		p.t.Errorf("seed %d: POST %s %q\netcd:    %v\nsubject: %v", p.seed, path, short(body), reference, subject)
	}
}

func short(text string) string {
	if len(text) > 1000 {
		return text[:1000] + "…"
	}
	return text
}

// methods that both servers have, with their weights.
var methods = []struct {
	path, method string
	weight       int
}{
	{"/v3/kv/range", "etcdserverpb.KV/Range", 20},
	{"/v3/kv/put", "etcdserverpb.KV/Put", 25},
	{"/v3/kv/deleterange", "etcdserverpb.KV/DeleteRange", 6},
	{"/v3/kv/txn", "etcdserverpb.KV/Txn", 25},
	{"/v3/kv/compaction", "etcdserverpb.KV/Compact", 2},
	{"/v3beta/kv/range", "etcdserverpb.KV/Range", 1},
	{"/v3/lease/grant", "etcdserverpb.Lease/LeaseGrant", 6},
	{"/v3/lease/revoke", "etcdserverpb.Lease/LeaseRevoke", 2},
	{"/v3/kv/lease/revoke", "etcdserverpb.Lease/LeaseRevoke", 1},
	{"/v3/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive", 3},
	{"/v3/kv/lease/timetolive", "etcdserverpb.Lease/LeaseTimeToLive", 1},
	{"/v3/lease/leases", "etcdserverpb.Lease/LeaseLeases", 1},
	{"/v3/kv/lease/leases", "etcdserverpb.Lease/LeaseLeases", 1},
	{"/v3/lease/keepalive", "etcdserverpb.Lease/LeaseKeepAlive", 3},
	{"/v3/cluster/member/list", "etcdserverpb.Cluster/MemberList", 1},
	{"/v3/maintenance/alarm", "etcdserverpb.Maintenance/Alarm", 1},
	{"/v3/maintenance/status", "etcdserverpb.Maintenance/Status", 1},
	{"/v3/maintenance/defragment", "etcdserverpb.Maintenance/Defragment", 1},
	{"/v3/maintenance/hashkv", "etcdserverpb.Maintenance/HashKV", 3},
	{"/v3/auth/status", "etcdserverpb.Auth/AuthStatus", 1},
}

// One client at a time: statuses, headers and bodies are equal, so both servers also have the same revisions and leases.
func TestRequests(t *testing.T) {
	p := newPair(t)
	g := newGenerator(p.seed)
	count := harness.IntEnv(t, "GATEWAY_N", 4000)
	var choices []int
	for i, method := range methods {
		for range method.weight {
			choices = append(choices, i)
		}
	}
	statuses := map[int]int{}
	for range count {
		method := methods[pick(g, choices...)]
		body := g.body(method.method)
		subject, reference := p.ask(method.path, body, 0)
		// A compaction leaves its hash a moment after its answer.
		for attempt := 0; attempt < 20 && strings.HasSuffix(method.path, "/hashkv") && subject.Body != reference.Body; attempt++ {
			time.Sleep(50 * time.Millisecond)
			subject, reference = p.ask(method.path, body, 0)
		}
		p.mask(method.path, &subject, &reference)
		p.same(method.path, body, subject, reference)
		statuses[reference.Status]++
		if p.mismatches >= maxMismatches {
			t.Fatal("too many differences")
		}
	}
	t.Logf("seed %d: %d equal answers, by HTTP status %v", p.seed, count, statuses)
	if statuses[200] < int(count)/4 || statuses[400] < int(count)/20 {
		t.Errorf("too few requests were accepted or refused: %v", statuses)
	}
}

var (
	remaining = regexp.MustCompile(`"TTL":"\d+"`)
	lease     = regexp.MustCompile(`"ID":"(-?\d+)"`)
	expiring  = regexp.MustCompile(`"TTL":"\d{1,2}"`)
	endpoints = regexp.MustCompile(`"(ID|peerURLs|clientURLs)":("\d+"|\["[^"]*"\])`)
	keys      = regexp.MustCompile(`"keys":\[([^\]]*)\]`)
)

// mask hides what only one of the servers can say, and undoes what would make them different later.
func (p *pair) mask(path string, subject, reference *answer) {
	both := func(change func(text string) string) {
		subject.Body, reference.Body = change(subject.Body), change(reference.Body)
	}
	switch {
	case strings.HasSuffix(path, "lease/timetolive"):
		// The keys of a lease have no order.
		both(func(text string) string {
			return keys.ReplaceAllStringFunc(remaining.ReplaceAllString(text, `"TTL":"?"`), func(list string) string { return fmt.Sprint(len(list)) })
		})
	case strings.HasSuffix(path, "/leases"):
		both(func(text string) string { return fmt.Sprint(len(lease.FindAllString(text, -1))) })
	case strings.HasSuffix(path, "/member/list"):
		both(func(text string) string { return endpoints.ReplaceAllString(text, `"$1":"?"`) })
	case strings.HasSuffix(path, "/lease/grant") && reference.Status == http.StatusOK:
		// A lease without an id got a random one, and one without a TTL expires at some time during the test.
		a, b := lease.FindStringSubmatch(subject.Body), lease.FindStringSubmatch(reference.Body)
		if a == nil || b == nil || (a[1] == b[1] && !expiring.MatchString(reference.Body)) {
			return
		}
		for server, id := range map[*harness.Server]string{p.subject: a[1], p.reference: b[1]} {
			if got, err := post(&p.client, server.ClientURL+"/v3/lease/revoke", `{"ID":"`+id+`"}`, 0); err != nil || got.Status != http.StatusOK {
				p.t.Fatalf("lease %s of %s cannot be revoked: %v, %v", id, server.Binary, got, err)
			}
		}
		both(func(text string) string { return lease.ReplaceAllString(text, `"ID":"?"`) })
	case strings.HasSuffix(path, "/alarm") && reference.Status == http.StatusOK:
		p.disarm()
	}
}

// disarm ends all alarms, which would refuse most of the following requests.
func (p *pair) disarm() {
	for _, server := range []*harness.Server{p.subject, p.reference} {
		list, err := post(&p.client, server.ClientURL+"/v3/maintenance/alarm", "{}", 0)
		if err != nil {
			p.t.Fatal(err)
		}
		var active struct{ Alarms []map[string]any }
		if err := json.Unmarshal([]byte(list.Body), &active); err != nil {
			p.t.Fatal(err)
		}
		for _, alarm := range active.Alarms {
			alarm["action"] = "DEACTIVATE"
			body, _ := json.Marshal(alarm)
			if _, err := post(&p.client, server.ClientURL+"/v3/maintenance/alarm", string(body), 0); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}

// Paths, methods and headers.
func TestPathsAndHeaders(t *testing.T) {
	p := newPair(t)
	ask := func(method, path, body string, headers ...string) {
		t.Helper()
		var answers []string
		for _, server := range []*harness.Server{p.reference, p.subject} {
			request, err := http.NewRequest(method, server.ClientURL+path, strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			for i := 0; i < len(headers); i += 2 {
				request.Header.Set(headers[i], headers[i+1])
			}
			response, err := p.client.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			content := make([]byte, 4096)
			n, _ := response.Body.Read(content)
			response.Body.Close()
			text := string(content[:n])
			if response.Header.Get("Content-Type") == "application/json" && n > 0 {
				text = normalise(content[:n])
			}
			answers = append(answers, fmt.Sprint(response.StatusCode, " ", response.Header.Get("Content-Type"), " ", text))
		}
		if answers[0] != answers[1] {
			t.Errorf("%s %s %q %q\netcd:    %s\nsubject: %s", method, path, short(body), headers, answers[0], answers[1])
		}
	}
	for _, path := range []string{
		"/v3/kv/range", "/v3/kv/range/", "/v3/kv/range:x", "/v3/kv", "/v3/", "/v3/nothing", "/v3alpha/kv/range", "/v3beta/kv/range", "/v3beta/", "/v3beta",
		"/v3beta/v3beta/kv/range", "/V3/kv/range", "/v3/kv%2Frange", "/v3/k%76/range", "/v3/kv/range%20", "/v3/kv/range?key=YQ==", "/v3/kv/rangestream",
	} {
		for _, method := range []string{"POST", "GET", "PUT", "DELETE", "PATCH", "HEAD", "OPTIONS"} {
			ask(method, path, "{}")
		}
	}
	get := `{"key":"YQ=="}`
	for _, header := range [][]string{
		{"Grpc-Timeout", "1n"}, {"Grpc-Timeout", "x"}, {"Grpc-Timeout", "5"}, {"Grpc-Timeout", "5S"}, {"Grpc-Timeout", "123456789S"}, {"Grpc-Timeout", "1x"},
		{"Grpc-Metadata-Hasleader", "true"}, {"Grpc-Metadata-X-Bin", "!"}, {"Grpc-Metadata-X-Bin", "YQ=!"}, {"Grpc-Metadata-X-Bin", "YQ=="},
		{"Grpc-Metadata-Client-Api-Version", "3.7.5"}, {"Grpc-Metadata-Client-Api-Version", "\xff"}, {"Authorization", "Bearer x"}, {"Grpc-Metadata-Token", "x"},
		{"Content-Type", "text/plain"}, {"Accept", "text/html"},
	} {
		ask("POST", "/v3/kv/range", get, header...)
	}
	// Around the limits of a request, whose sizes the texts name.
	for _, size := range []int{1 << 20, 1572864, 2096000, 2097152, 2200000} {
		ask("POST", "/v3/kv/put", `{"key":"YQ==","value":"`+strings.Repeat("AAAA", size/3)+`"}`)
	}
	// The parser of Auth is compared here, and its verdicts in ../access.
	for _, path := range []string{"/v3/auth/user/add", "/v3/auth/role/grant", "/v3/auth/authenticate"} {
		for _, body := range []string{"{", `{"name":5}`, "x", "null"} {
			ask("POST", path, body)
		}
	}
}
