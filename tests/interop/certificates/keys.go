package certificates

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"math/big"
	"slices"
	"sync"
)

const (
	idRSA     = "1.2.840.113549.1.1.1"
	idEC      = "1.2.840.10045.2.1"
	idP256    = "1.2.840.10045.3.1.7"
	idP384    = "1.3.132.0.34"
	idEd25519 = "1.3.101.112"
)

// The primes take long to find, so all cases share a few keys.
var rsaKeys = sync.OnceValue(func() []*rsa.PrivateKey {
	d := newDice(0, 0)
	return []*rsa.PrivateKey{d.rsaKey(2), d.rsaKey(2), d.rsaKey(3)}
})

func (d dice) rsaKey(primes int) *rsa.PrivateKey {
	one := big.NewInt(1)
	key, order := &rsa.PrivateKey{PublicKey: rsa.PublicKey{N: big.NewInt(1), E: 65537}}, big.NewInt(1)
	for range primes {
		prime := new(big.Int).SetBytes(slices.Concat([]byte{0xff}, d.bytes(63)))
		for !prime.ProbablyPrime(0) {
			prime.Add(prime, one)
		}
		key.Primes = append(key.Primes, prime)
		key.N.Mul(key.N, prime)
		order.Mul(order, new(big.Int).Sub(prime, one))
	}
	key.D = new(big.Int).ModInverse(big.NewInt(int64(key.E)), order)
	key.Precompute()
	return key
}

func (d dice) key() crypto.Signer {
	switch d.IntN(4) {
	case 0:
		return pick(d, rsaKeys()...)
	case 1:
		return ed25519.NewKeyFromSeed(d.bytes(ed25519.SeedSize))
	}
	return must(ecdsa.ParseRawPrivateKey(elliptic.P256(), slices.Concat([]byte{byte(d.IntN(2))}, d.bytes(31))))
}

func publicKeyOf(key crypto.Signer) []byte { return must(x509.MarshalPKIXPublicKey(key.Public())) }

// oddPublicKeyOf has the right numbers in a form that Go may refuse.
func (d dice) oddPublicKeyOf(key crypto.Signer) []byte {
	switch public := key.Public().(type) {
	case *rsa.PublicKey:
		return sequence(sequence(id(idRSA)), bits(x509.MarshalPKCS1PublicKey(public)))
	case *ecdsa.PublicKey:
		point := must(public.Bytes())
		compressed := slices.Concat([]byte{2 + point[64]%2}, point[1:33])
		return sequence(sequence(id(idEC), id(idP256)), bits(pick(d, compressed, d.damaged(point))))
	}
	return sequence(sequence(id(idEd25519), element(tagNull)), bits(key.Public().(ed25519.PublicKey)))
}

// signature is an algorithm, with its identifier in a certificate.
type signature struct {
	identifier []byte
	options    crypto.SignerOpts
}

func (d dice) signatureBy(key crypto.Signer, odd bool) signature {
	null, sha256 := element(tagNull), sequence(id("2.16.840.1.101.3.4.2.1"), element(tagNull))
	pss := func(salt int) signature {
		parameters := sequence(element(tagGroup, sha256),
			element(tagGroup+1, sequence(id("1.2.840.113549.1.1.8"), sha256)), element(tagGroup+2, integer(salt)))
		options := &rsa.PSSOptions{SaltLength: salt, Hash: crypto.SHA256}
		return signature{sequence(id("1.2.840.113549.1.1.10"), parameters), options}
	}
	usual, others := signature{sequence(id(idEd25519)), crypto.Hash(0)}, []signature{
		{sequence(id(idEd25519), null), crypto.Hash(0)},
	}
	switch key.(type) {
	case *rsa.PrivateKey:
		usual, others = signature{sequence(id("1.2.840.113549.1.1.11"), null), crypto.SHA256}, []signature{
			{sequence(id("1.2.840.113549.1.1.11")), crypto.SHA256},
			{sequence(id("1.2.840.113549.1.1.13"), null), crypto.SHA512},
			{sequence(id("1.2.840.113549.1.1.14"), null), crypto.SHA224},
			{sequence(id("1.2.840.113549.1.1.5"), null), crypto.SHA1},
			pss(32), pss(24),
		}
	case *ecdsa.PrivateKey:
		usual, others = signature{sequence(id("1.2.840.10045.4.3.2")), crypto.SHA256}, []signature{
			{sequence(id("1.2.840.10045.4.3.2"), null), crypto.SHA256},
			{sequence(id("1.2.840.10045.4.3.4")), crypto.SHA512},
			{sequence(id("1.2.840.10045.4.1")), crypto.SHA1},
		}
	}
	if odd {
		return pick(d, others...)
	}
	return usual
}

func (s signature) sign(key crypto.Signer, message []byte) []byte {
	if hash := s.options.HashFunc(); hash != 0 {
		digest := hash.New()
		digest.Write(message)
		message = digest.Sum(nil)
	}
	return must(key.Sign(rand.Reader, message, s.options))
}

// privateKeyOf encodes the key in one of many forms, each of which Go takes.
func (d dice) privateKeyOf(key crypto.Signer) []byte {
	var algorithm, inner []byte
	switch key := key.(type) {
	case *rsa.PrivateKey:
		algorithm, inner = sequence(id(idRSA), pick(d, nil, element(tagNull))), x509.MarshalPKCS1PrivateKey(key)
		if len(key.Primes) == 2 && d.oneIn(2) {
			inner = sequence(integer(d.IntN(2)), bigInteger(key.N), integer(key.E), bigInteger(key.D),
				bigInteger(key.Primes[0]), bigInteger(key.Primes[1]))
		}
		if d.oneIn(2) {
			return inner
		}
	case *ecdsa.PrivateKey:
		secret, point := must(key.Bytes()), must(key.PublicKey.Bytes())
		secret = pick(d, secret, new(big.Int).SetBytes(secret).Bytes(), slices.Concat([]byte{0, 0}, secret))
		public := pick(d, nil, element(tagGroup+1, bits(pick(d, point, point[1:], d.damaged(point)))))
		naming := func(curve []byte) []byte { return sequence(integer(1), element(tagOctets, secret), curve, public) }
		own := element(tagGroup, id(idP256))
		switch d.IntN(4) {
		case 0, 1:
			return naming(own)
		case 2:
			algorithm, inner = sequence(id(idEC), pick(d, nil, element(tagNull))), naming(own)
		default:
			algorithm, inner = sequence(id(idEC), id(idP256)), naming(pick(d, nil, own, element(tagGroup, id(idP384))))
		}
	case ed25519.PrivateKey:
		algorithm, inner = sequence(id(idEd25519)), element(tagOctets, key.Seed())
	}
	attributes := element(tagGroup, sequence(id("2.5.29.15"), element(tagSet, bits([]byte{0x80}))))
	public := element(tagField+1, []byte{0}, d.bytes(32))
	whole := sequence(integer(d.IntN(2)), algorithm, element(tagOctets, inner), pick(d, nil, attributes), pick(d, nil, public))
	return append(whole, pick(d, "", "", "\x00")...)
}
