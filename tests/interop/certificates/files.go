package certificates

import (
	"crypto"
	"encoding/base64"
	"strings"
)

// keyPair is one case: the contents of --cert-file and --key-file.
type keyPair struct{ certificate, key string }

// plainIdentity is a self-signed certificate without anything odd.
func plainIdentity(d dice) ([]byte, crypto.Signer) {
	own := holder{plainName("member"), d.key()}
	return chainMaker{dice: d}.certificate(own, own, false), own.key
}

func plainBlock(label string, der []byte) string {
	return "-----BEGIN " + label + "-----\n" + base64.StdEncoding.EncodeToString(der) + "\n-----END " + label + "-----\n"
}

func newKeyPair(seed, number int) keyPair {
	d := newDice(seed, number)
	leaf, key := plainIdentity(d)
	made := keyPair{certificate: d.block("CERTIFICATE", leaf)}
	for range d.IntN(3) {
		other, _ := plainIdentity(d)
		made.certificate += d.block(pick(d, "CERTIFICATE", "CERTIFICATE", "CERTIFICATE", "X509 CERTIFICATE"), other)
	}
	if d.oneIn(4) {
		made.key = d.block("EC PARAMETERS", id(idP256))
	}
	made.key += d.block(pick(d, "", "", "RSA ", "EC ", "ED25519 ", "ENCRYPTED ")+"PRIVATE KEY", d.privateKeyOf(key))
	if d.oneIn(4) {
		both := pick(d, made.key+made.certificate, made.certificate+made.key)
		return keyPair{both, both}
	}
	return made
}

// block writes PEM as editors and templates leave it. Now and then it is broken.
func (d dice) block(label string, der []byte) string {
	digits, width := base64.StdEncoding.EncodeToString(der), pick(d, 64, 64, 76, 7, 10000)
	lines := []string{"-----BEGIN " + label + "-----"}
	if d.oneIn(6) {
		lines = append(lines, pick(d, "Comment: a", "Comment: a\n", "Proc-Type: 4,ENCRYPTED\n"))
	}
	for ; digits != ""; digits = digits[min(width, len(digits)):] {
		lines = append(lines, digits[:min(width, len(digits))])
	}
	lines = append(lines, "-----END "+label+"-----")
	for range d.IntN(3) {
		line := &lines[pick(d, 0, len(lines)-2, len(lines)-1, d.IntN(len(lines)))]
		*line += pick(d, "\n", "\n\n", " ", "\t", "\n \n")
		if d.oneIn(8) {
			*line = pick(d, " "+*line, "\ufeff"+*line, "#"+*line, *line+"\r", *line+"\r ", *line+"x", *line+":", strings.TrimRight(*line, "=-\n\t "))
		}
	}
	end := pick(d, "\n", "\n", "\r\n")
	block := pick(d, "", "", "", "Bag Attributes\n    a: b\n", "\n") + strings.Join(lines, end)
	if d.oneIn(20) {
		return block
	}
	return block + end
}
