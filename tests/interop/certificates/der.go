// Package certificates gives the same seeded certificate chains and key files to a real etcd and to etcdppd.
//
// Go's own encoder refuses to write most of what matters here, so the package builds DER by hand.
package certificates

import (
	"encoding/asn1"
	"math/big"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

const (
	tagBoolean     = 0x01
	tagInteger     = 0x02
	tagBits        = 0x03
	tagOctets      = 0x04
	tagNull        = 0x05
	tagID          = 0x06
	tagUTF8        = 0x0c
	tagNumeric     = 0x12
	tagPrintable   = 0x13
	tagT61         = 0x14
	tagIA5         = 0x16
	tagUTCTime     = 0x17
	tagGeneralTime = 0x18
	tagUniversal   = 0x1c
	tagBMP         = 0x1e
	tagSequence    = 0x30
	tagSet         = 0x31
	tagField       = 0x80 // plus the number of the field
	tagGroup       = 0xa0
)

func element(tag byte, parts ...[]byte) []byte {
	content := slices.Concat(parts...)
	if len(content) < 0x80 {
		return slices.Concat([]byte{tag, byte(len(content))}, content)
	}
	length := big.NewInt(int64(len(content))).Bytes()
	return slices.Concat([]byte{tag, byte(0x80 + len(length))}, length, content)
}

func sequence(parts ...[]byte) []byte    { return element(tagSequence, parts...) }
func text(tag byte, value string) []byte { return element(tag, []byte(value)) }
func bits(content []byte) []byte         { return element(tagBits, []byte{0}, content) }
func integer(value int) []byte           { return bigInteger(big.NewInt(int64(value))) }
func bigInteger(value *big.Int) []byte   { return must(asn1.Marshal(value)) }

func id(dotted string) []byte {
	var numbers asn1.ObjectIdentifier
	for number := range strings.SplitSeq(dotted, ".") {
		numbers = append(numbers, must(strconv.Atoi(number)))
	}
	return must(asn1.Marshal(numbers))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// dice makes all choices of a case.
type dice struct{ *rand.Rand }

func newDice(seed, number int) dice { return dice{rand.New(rand.NewPCG(uint64(seed), uint64(number)))} }

func (d dice) oneIn(n int) bool { return d.IntN(n) == 0 }

func pick[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

// several joins from `least` to `most` results.
func (d dice) several(least, most int, one func() []byte) []byte {
	var all []byte
	for range least + d.IntN(most-least+1) {
		all = append(all, one()...)
	}
	return all
}

func (d dice) bytes(n int) []byte {
	return d.several(n, n, func() []byte { return []byte{byte(d.Uint32())} })
}

// damaged changes, removes or adds one byte.
func (d dice) damaged(original []byte) []byte {
	changed, at := slices.Clone(original), d.IntN(len(original))
	switch d.IntN(6) {
	case 0:
		return slices.Delete(changed, at, at+1)
	case 1:
		return append(changed, 0)
	case 2:
		changed[at]--
	case 3:
		changed[at] ^= 1 << d.IntN(8)
	default:
		changed[at] = pick(d, []byte("\x00\x01\x30\x80\xff.*@:/%[]\"\\ ")...)
	}
	return changed
}
