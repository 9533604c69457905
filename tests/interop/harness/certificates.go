package harness

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"net"
	"os"
	"path/filepath"
	"time"
)

// Authority signs the certificates of a cluster with mutual TLS on loopback.
type Authority struct{ Root tls.Certificate }

// NewAuthority makes one with a new key.
func NewAuthority() *Authority {
	return &Authority{sign(&x509.Certificate{Subject: pkix.Name{CommonName: "authority"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}, nil)}
}

// sign a certificate for a new key. Without an issuer, it signs itself. Only a mistake in the template can make it fail.
func sign(template *x509.Certificate, issuer *tls.Certificate) tls.Certificate {
	key := orPanic(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	if issuer == nil {
		issuer = &tls.Certificate{Leaf: template, PrivateKey: key}
	}
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(24*time.Hour)
	der := orPanic(x509.CreateCertificate(rand.Reader, template, issuer.Leaf, key.Public(), issuer.PrivateKey))
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: orPanic(x509.ParseCertificate(der))}
}

func orPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Issue returns a certificate for a client or a server on loopback. The common name may be empty.
func (a *Authority) Issue(name string) tls.Certificate {
	return sign(&x509.Certificate{
		Subject:     pkix.Name{CommonName: name, Organization: []string{"test"}},
		IPAddresses: []net.IP{net.ParseIP(Loopback)},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, &a.Root)
}

// Client returns the TLS settings of a client that presents this certificate.
func (a *Authority) Client(certificate tls.Certificate) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(a.Root.Leaf)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{certificate}}
}

// MemberFlags writes a certificate into a folder, and returns the flags of mutual TLS for each prefix: "--" or "--peer-".
func (a *Authority) MemberFlags(folder, name string, prefixes ...string) (flags []string, err error) {
	write := func(name, kind string, der []byte) string {
		path := filepath.Join(folder, name)
		err = errors.Join(err, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	member := a.Issue(name)
	ca, cert := write("ca.pem", "CERTIFICATE", a.Root.Leaf.Raw), write("member.pem", "CERTIFICATE", member.Leaf.Raw)
	key := write("member-key.pem", "PRIVATE KEY", orPanic(x509.MarshalPKCS8PrivateKey(member.PrivateKey)))
	for _, port := range prefixes {
		flags = append(flags, port+"cert-file="+cert, port+"key-file="+key, port+"trusted-ca-file="+ca, port+"client-cert-auth")
	}
	return flags, err
}
