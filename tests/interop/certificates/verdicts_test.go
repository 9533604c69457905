package certificates

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"etcdpp.test/interop/harness"
)

const (
	patience = time.Minute
	// etcd names all its CAs in each handshake, and clients take only 64 KiB of names.
	chainsPerServer = 200
)

var seed, cases = setting("CERTIFICATES_SEED", 1), setting("CERTIFICATES_N", 200)

func setting(variable string, otherwise int) int {
	if text := os.Getenv(variable); text != "" {
		return must(strconv.Atoi(text))
	}
	return otherwise
}

// files are those of a member. Its peer port keeps the first certificate.
type files struct {
	t      *testing.T
	folder string
}

func newFiles(t *testing.T) files {
	f := files{t, t.TempDir()}
	certificate, key := plainIdentity(newDice(0, -1))
	first := keyPair{plainBlock("CERTIFICATE", certificate), plainBlock("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key)))}
	f.put(first)
	f.write("peer", first.certificate+first.key)
	return f
}

func (f files) path(name string) string { return filepath.Join(f.folder, name) }

func (f files) write(name, content string) {
	if err := os.WriteFile(f.path(name), []byte(content), 0o600); err != nil {
		f.t.Fatal(err)
	}
}

func (f files) put(pair keyPair) {
	f.write("certificate", pair.certificate)
	f.write("key", pair.key)
}

func (f files) start(program string, flags ...string) *harness.Server {
	flags = append(flags, "--cert-file", f.path("certificate"), "--key-file", f.path("key"), "--peer-cert-file", f.path("peer"),
		"--peer-key-file", f.path("peer"), "--enable-grpc-gateway=false", "--unsafe-no-fsync",
		"--heartbeat-interval=10", "--election-timeout=100")
	return harness.Start(f.t, program, harness.Options{TLS: &tls.Config{}, Flags: flags})
}

func discard(server *harness.Server) {
	server.Kill()
	_ = os.RemoveAll(server.DataDir)
}

// visit returns the certificates of the server if it answers a request, and otherwise nil.
func visit(t *testing.T, server *harness.Server, version uint16, own *tls.Certificate) (presented [][]byte) {
	plain, err := net.DialTimeout("tcp", server.Endpoint(), patience)
	if err != nil {
		t.Fatalf("%s: %v", server.Binary, err)
	}
	defer plain.Close()
	_ = plain.SetDeadline(time.Now().Add(patience))
	stream := tls.Client(plain, &tls.Config{
		InsecureSkipVerify:    true,
		MaxVersion:            version,
		GetClientCertificate:  func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own, nil },
		VerifyPeerCertificate: func(all [][]byte, _ [][]*x509.Certificate) error { presented = all; return nil },
	})
	if _, err = stream.Write([]byte("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n")); err == nil {
		_, err = stream.Read(make([]byte, 1))
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("%s neither answers nor refuses", server.Binary)
	}
	if err != nil {
		return nil
	}
	return presented
}

func pemOf(certificates [][]byte) (all string) {
	for _, der := range certificates {
		all += plainBlock("CERTIFICATE", der)
	}
	return all
}

// tally counts etcd's verdicts. Agreement means little unless both occur.
type tally map[bool]int

func (verdicts tally) check(t *testing.T, what string) {
	t.Logf("seed %d, %s: etcd accepts %d and refuses %d", seed, what, verdicts[true], verdicts[false])
	if 20*min(verdicts[true], verdicts[false]) < verdicts[true]+verdicts[false] {
		t.Errorf("%s: nearly all cases have the same verdict", what)
	}
}

func TestChains(t *testing.T) {
	f, verdicts, differences := newFiles(t), map[subject]tally{}, 0
	for _, of := range subjects {
		verdicts[of] = tally{}
	}
	for first := 0; first < cases && differences < 20; first += chainsPerServer {
		var chains []chain
		var trusted [][]byte
		for number := first; number < min(cases, first+chainsPerServer); number++ {
			made := newChain(seed, number, subjects[number%len(subjects)])
			chains, trusted = append(chains, made), append(trusted, made.trusted...)
		}
		f.write("trusted", pemOf(trusted))
		theirs := f.start(harness.Reference(t), "--trusted-ca-file", f.path("trusted"))
		ours := f.start(harness.Subject(t), "--trusted-ca-file", f.path("trusted"))
		for i, made := range chains {
			number, own := first+i, &tls.Certificate{Certificate: made.presented, PrivateKey: made.key}
			of, version := subjects[number%len(subjects)], uint16(tls.VersionTLS13)
			if number%3 == 0 {
				version = tls.VersionTLS12
			}
			accepted := visit(t, theirs, version, own) != nil
			verdicts[of][accepted]++
			if accepted != (visit(t, ours, version, own) != nil) {
				differences++
				t.Errorf("seed %d, case %d (%s): etcd accepts it: %v, and we differ\npresented:\n%strusted:\n%s",
					seed, number, of, accepted, pemOf(made.presented), pemOf(made.trusted))
			}
		}
		discard(theirs)
		discard(ours)
	}
	for of, counted := range verdicts {
		counted.check(t, string(of))
	}
}

// Both read these files at each handshake. With files that it cannot use, etcd fails, and we present the former ones.
func TestKeyFiles(t *testing.T) {
	f, verdicts := newFiles(t), tally{}
	theirs, ours := f.start(harness.Reference(t)), f.start(harness.Subject(t))
	same := func(a, b [][]byte) bool { return slices.EqualFunc(a, b, bytes.Equal) }
	presentedBy := func(server *harness.Server) [][]byte { return visit(t, server, tls.VersionTLS13, nil) }
	former := presentedBy(ours)
	for number := range cases / 4 {
		pair := newKeyPair(seed, number)
		f.put(pair)
		wanted, got := presentedBy(theirs), presentedBy(ours)
		verdicts[wanted != nil]++
		if same(got, former) {
			got = nil
		} else {
			former = got
		}
		if got == nil && wanted != nil {
			// We take a file that gains a broken block for half written, so only a start shows whether it is usable.
			fresh := f.start(harness.Subject(t))
			got = presentedBy(fresh)
			discard(fresh)
		}
		if !same(got, wanted) || former == nil {
			t.Fatalf("seed %d, case %d: etcd presents %d certificates, and we %d\n%q\n%q",
				seed, number, len(wanted), len(got), pair.certificate, pair.key)
		}
	}
	verdicts.check(t, "key files")
}
