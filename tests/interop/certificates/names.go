package certificates

import (
	"net"
	"net/netip"
	"slices"
)

// The kinds of a GeneralName. The values come from small sets, so that names and constraints often meet.
const (
	mailName      = tagField + 1
	dnsName       = tagField + 2
	directoryName = tagGroup + 4
	uriName       = tagField + 6
	addressName   = tagField + 7
	registeredID  = tagField + 8
)

func (d dice) nameKind() byte {
	if d.oneIn(25) {
		return pick[byte](d, directoryName, registeredID)
	}
	return pick[byte](d, dnsName, dnsName, mailName, uriName, addressName)
}

func (d dice) domain() string {
	if d.oneIn(15) {
		return pick(d, "", ".", "corp.test.", "a..corp.test", "a b.corp.test", "_a.corp.test", "10.0.0.1", "ä.test")
	}
	return pick(d, "", "", "", "a.", "A.", "b.a.", "xa.") + pick(d, "corp.test", "corp.test", "CORP.Test", "xcorp.test", "test")
}

func (d dice) host() string { return pick(d, "", "", "", "", "", "*.", "*.", "*", "a*.") + d.domain() }

func (d dice) mailbox() string {
	if d.oneIn(5) {
		return pick(d, `"a"@`, `\a@`, `"a b"@`, `"a\"@`, `""@`, "a.@", "a..b@", "a b@", "@", "", "a@b@", "a+b@") + d.host()
	}
	return pick(d, "a@", "a@", "A@", "b@") + d.host()
}

func (d dice) uri() string {
	if !d.oneIn(3) {
		return "spiffe://" + pick(d, "", "", "me@") + d.host() + pick(d, "", "", ":80") + pick(d, "", "/a", "?a", "#a")
	}
	return pick(d, "spiffe://", "spiffe://", "https://", "HTTP://", "//", "///", "urn:", "a:/", "", "1a://", "://") +
		pick(d, "", "", "", "a:b@", "a@b@", "a b@", "%zz@", "%41@") +
		pick(d, d.host(), d.host(), d.host(), "", "[::1]", "[fe80::1%25e]", "[1.2.3.4]", "[::1", "a]", "a%25b", "%41.test") +
		pick(d, "", "", "", ":", ":80", ":x", ":1:2") + pick(d, "", "", "/%zz", "/a b", "?%zz", "#%zz", "/\t", "#\t")
}

func (d dice) address() []byte {
	return netip.MustParseAddr(pick(d, "10.0.0.1", "10.1.2.3", "10.128.0.1", "127.0.0.1", "::1", "fd00::1", "::ffff:10.0.0.1")).AsSlice()
}

func (d dice) network() []byte {
	prefix := netip.MustParsePrefix(pick(d, "10.0.0.0/8", "10.0.0.0/9", "10.1.2.3/32", "127.0.0.0/8", "0.0.0.0/0",
		"::/0", "::1/128", "fd00::/8", "::ffff:10.0.0.0/104"))
	mask := net.CIDRMask(prefix.Bits(), prefix.Addr().BitLen())
	if d.oneIn(30) {
		mask[0], mask[3] = 0x0f, 0xff
	}
	return slices.Concat(prefix.Addr().AsSlice(), mask)
}

func (d dice) alternativeName(kind byte) []byte {
	switch kind {
	case dnsName:
		return text(kind, d.host())
	case mailName:
		return text(kind, d.mailbox())
	case uriName:
		return text(kind, d.uri())
	case addressName:
		return element(kind, d.address())
	case directoryName:
		return element(kind, plainName("other"))
	}
	return text(kind, "\x2a\x03")
}

func (d dice) subtree(kind byte) []byte {
	base := text(kind, pick(d, "", "", ".")+d.domain())
	switch {
	case kind == addressName:
		base = element(kind, d.network())
	case kind == directoryName || kind == registeredID || kind == mailName && d.oneIn(3):
		base = d.alternativeName(kind)
	}
	if d.oneIn(10) {
		return sequence(base, text(tagField+pick[byte](d, 0, 1), "\x01")) // a minimum or a maximum
	}
	return sequence(base)
}

func attribute(dotted string, value []byte) []byte { return sequence(id(dotted), value) }

func plainName(commonName string, more ...[]byte) []byte {
	return sequence(element(tagSet, attribute("2.5.4.3", text(tagUTF8, commonName))), slices.Concat(more...))
}

// oddName has a further part with another kind of string, or one that other libraries hold against constraints.
func (d dice) oddName(commonName string) []byte {
	value := pick(d, text(tagPrintable, "a*&b"), text(tagPrintable, "a_b"), text(tagT61, "\xe4"), text(tagIA5, "\xe4"),
		text(tagBMP, "\x00a\x00\x00"), text(tagBMP, "\xff\xff"), text(tagNumeric, "1 2"), text(tagNumeric, "a"),
		text(tagUniversal, "\x00\x00\x00a"), text(tagUTF8, ""), text(tagUTF8, "\xff"), text(tagUTF8, d.host()))
	return plainName(commonName, pick(d,
		element(tagSet, attribute("2.5.4.3", value)),
		element(tagSet, attribute("2.5.4.11", text(tagUTF8, "z")), attribute("2.5.4.10", value)),
		element(tagSet, attribute("1.2.840.113549.1.9.1", text(tagIA5, d.mailbox()))),
		element(tagSet)))
}
