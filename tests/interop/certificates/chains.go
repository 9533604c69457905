package certificates

import (
	"crypto"
	"crypto/x509"
	"fmt"
	"slices"
)

// chain is one case: what a client presents, and what the server trusts.
type chain struct {
	presented [][]byte
	key       crypto.Signer
	trusted   [][]byte
}

type holder struct {
	name []byte
	key  crypto.Signer
}

// chainMaker gives each case one subject, because a chain with many oddities is nearly always refused.
type chainMaker struct {
	dice
	subject subject
	kind    byte // of most names
	odds    int  // one of so many choices within the subject is odd
}

type subject string

const (
	ofNames      subject = "name constraints"
	ofPolicies   subject = "policies"
	ofExtensions subject = "extensions"
	ofFields     subject = "fields"
	ofPaths      subject = "paths"
)

var subjects = []subject{ofNames, ofNames, ofNames, ofPolicies, ofExtensions, ofExtensions, ofFields, ofPaths}

func (m chainMaker) odd(within subject) bool { return m.subject == within && m.oneIn(m.odds) }

func newChain(seed, number int, of subject) chain {
	d := newDice(seed, number)
	m := chainMaker{dice: d, subject: of, kind: d.nameKind(), odds: pick(d, 8, 16)}
	for {
		// A trusted certificate that etcd cannot parse would stop it.
		made := m.chain(number)
		if !slices.ContainsFunc(made.trusted, isMalformed) {
			return made
		}
	}
}

func isMalformed(der []byte) bool {
	_, err := x509.ParseCertificate(der)
	return err != nil
}

func (m chainMaker) chain(number int) chain {
	holders := make([]holder, pick(m.dice, 2, 3, 3, 4))
	if m.subject == ofPolicies {
		holders = make([]holder, 3+m.IntN(3))
	}
	var all [][]byte // the root first
	var made chain
	for level := range holders {
		own, issuer, isCA := &holders[level], &holders[max(level-1, 0)], level < len(holders)-1
		commonName := fmt.Sprintf("case %d, level %d", number, level)
		*own = holder{plainName(commonName), m.key()}
		if m.odd(ofFields) || m.odd(ofNames) {
			own.name = m.oddName(commonName)
		}
		if m.odd(ofPaths) || m.odd(ofPolicies) {
			*own = holder{issuer.name, pick(m.dice, own.key, issuer.key)}
		}
		all = append(all, m.certificate(*own, *issuer, isCA))
		if m.subject == ofPaths && isCA && m.oneIn(2) {
			twin := m.certificate(holder{own.name, pick(m.dice, own.key, m.key())}, holders[m.IntN(level+1)], true)
			list := pick(m.dice, &made.presented, &made.trusted)
			*list = append(*list, twin)
		}
	}
	anchor := 0
	if m.odd(ofPaths) || m.odd(ofNames) {
		anchor = m.IntN(len(all))
	}
	made.trusted = append(made.trusted, all[anchor])
	for _, authority := range all[m.IntN(2) : len(all)-1] {
		if !m.odd(ofPaths) {
			made.presented = append(made.presented, authority)
		}
	}
	m.Shuffle(len(made.presented), func(i, j int) { made.presented[i], made.presented[j] = made.presented[j], made.presented[i] })
	made.presented, made.key = slices.Insert(made.presented, 0, all[len(all)-1]), holders[len(holders)-1].key
	return made
}

func (m chainMaker) certificate(own, issuer holder, isCA bool) []byte {
	version, serial := element(tagGroup, integer(2)), integer(1+m.IntN(1<<30))
	from, until := text(tagUTCTime, "200101000000Z"), text(tagGeneralTime, "99991231235959Z")
	public, algorithm := publicKeyOf(own.key), m.signatureBy(issuer.key, m.odd(ofFields))
	var uniqueIDs []byte
	extensions := element(tagGroup+3, sequence(m.extensions(isCA)...))
	if m.odd(ofFields) {
		version, extensions = pick(m.dice, nil, element(tagGroup, integer(m.IntN(4)))), pick(m.dice, nil, extensions)
	}
	if m.odd(ofFields) {
		serial = pick(m.dice, integer(0), integer(-5), text(tagInteger, "\x00\x01"), element(tagInteger, []byte{1}, m.bytes(30)),
			[]byte{tagInteger, 0x81, 1, 1})
	}
	if m.odd(ofFields) || m.odd(ofPaths) {
		*pick(m.dice, &from, &until) = m.oddTime()
	}
	if m.odd(ofFields) && m.oneIn(2) {
		public = m.oddPublicKeyOf(own.key)
	}
	if m.odd(ofFields) {
		uniqueIDs = text(tagField+pick[byte](m.dice, 1, 2), "\x00\x01")
	}
	signed := sequence(version, serial, algorithm.identifier, issuer.name, sequence(from, until), own.name, public, uniqueIDs, extensions)
	return sequence(signed, algorithm.identifier, bits(algorithm.sign(issuer.key, signed)))
}

func (m chainMaker) oddTime() []byte {
	rest := pick(m.dice, "0101000000", "0101000000", "01010000", "0230000000", "0101240000", "0101000060", "0101000000.5") +
		pick(m.dice, "Z", "Z", "Z", "+0100", "-0030", "+0000", "")
	return pick(m.dice, text(tagUTCTime, pick(m.dice, "50", "49")+rest), text(tagGeneralTime, pick(m.dice, "1969", "2100")+rest))
}

func (m chainMaker) extensions(isCA bool) [][]byte {
	var all [][]byte
	add := func(dotted string, value []byte) {
		var critical []byte
		if m.odd(ofExtensions) || dotted == "2.5.29.30" && m.oneIn(2) {
			critical = text(tagBoolean, pick(m.dice, "\xff", "\xff", "\xff", "\x00"))
		}
		// Damage to a network could set bits outside its mask, and then etcd's verdict depends on the other networks.
		if m.odd(ofExtensions) || m.odd(ofNames) && m.oneIn(2) && dotted != "2.5.29.30" {
			value = m.damaged(value)
		}
		all = append(all, sequence(id(dotted), critical, element(tagOctets, value)))
	}
	if isCA != m.odd(ofPaths) {
		var most []byte
		if m.subject == ofPaths && m.oneIn(4) || m.odd(ofExtensions) {
			most = integer(m.IntN(4) - 1)
		}
		add("2.5.29.19", sequence(text(tagBoolean, "\xff"), most))
	}
	if m.subject == ofNames && (!isCA || m.IntN(3) > 0) || m.odd(ofExtensions) || m.odd(ofPaths) {
		m.addNames(isCA, add)
	}
	if m.subject == ofPolicies || m.odd(ofExtensions) {
		m.addPolicies(add)
	}
	if m.subject == ofPaths && m.oneIn(2) || m.odd(ofExtensions) {
		add("2.5.29.14", element(tagOctets, []byte{byte(m.IntN(2))}))
		add("2.5.29.35", sequence(pick(m.dice, nil, element(tagField, []byte{byte(m.IntN(2))}))))
	}
	if m.subject == ofExtensions || m.odd(ofPaths) {
		m.addOthers(add)
	}
	return all
}

func (m chainMaker) addNames(isCA bool, add func(string, []byte)) {
	kind := func() byte { return pick(m.dice, m.kind, m.kind, m.kind, m.nameKind()) }
	if !isCA || m.oneIn(6) {
		add("2.5.29.17", sequence(m.several(min(m.IntN(20), 1), pick(m.dice, 1, 2), func() []byte { return m.alternativeName(kind()) })))
	}
	if isCA || m.oneIn(10) {
		most := pick(m.dice, 1, 3)
		if m.subject == ofExtensions {
			most = 1
		}
		list := func(tag byte) []byte {
			return element(tag, m.several(min(m.IntN(20), 1), most, func() []byte { return m.subtree(kind()) }))
		}
		permitted, excluded := list(tagGroup), list(tagGroup+1)
		add("2.5.29.30", sequence(pick(m.dice, permitted, excluded, excluded, slices.Concat(permitted, excluded))))
	}
}

func (m chainMaker) addPolicies(add func(string, []byte)) {
	const anyPolicy = "2.5.29.32.0"
	var own [][]byte
	for _, policy := range []string{"1.2.1", "1.2.2", anyPolicy} {
		if m.oneIn(2) {
			own = append(own, sequence(id(policy)))
		}
	}
	if !m.oneIn(10) {
		add("2.5.29.32", sequence(own...))
	}
	if m.oneIn(3) {
		policy := func() []byte {
			return id(pick(m.dice, "1.2.1", "1.2.1", "1.2.1", "1.2.2", "1.2.2", "1.2.2", anyPolicy))
		}
		add("2.5.29.33", sequence(m.several(1, 2, func() []byte { return sequence(policy(), policy()) })))
	}
	if m.oneIn(2) {
		count := func(tag byte) []byte { return element(tag, []byte{pick[byte](m.dice, 0, 0, 1, 2, 3, 0xff)}) }
		add("2.5.29.36", sequence(pick(m.dice, nil, count(tagField), count(tagField)), pick(m.dice, nil, count(tagField+1))))
	}
	if m.oneIn(4) {
		add("2.5.29.54", integer(m.IntN(4)-1))
	}
}

func (m chainMaker) addOthers(add func(string, []byte)) {
	usage := func() []byte {
		return id(pick(m.dice, "1.3.6.1.5.5.7.3.2", "1.3.6.1.5.5.7.3.2", "1.3.6.1.5.5.7.3.1", "2.5.29.37.0", "1.2.3"))
	}
	place := text(uriName, "http://ca.test/a")
	for range m.IntN(3) {
		switch m.IntN(7) {
		case 0:
			add("2.5.29.15", text(tagBits, pick(m.dice, "\x00", "\x00\x00", "\x02\x04", "\x00\x84\x00", "\x07\x80", "\x07\x00\x80", "\x00\x00\x40")))
		case 1, 2:
			add("2.5.29.37", sequence(m.several(0, 3, usage)))
		case 3:
			where := pick(m.dice, element(tagGroup, place), element(tagGroup), element(tagGroup+1, attribute("2.5.4.3", text(tagUTF8, "a"))))
			add("2.5.29.31", sequence(pick(m.dice, nil, sequence(), sequence(element(tagGroup, where)))))
		case 4:
			add("1.3.6.1.5.5.7.1.1", sequence(pick(m.dice, nil, sequence(id("1.3.6.1.5.5.7.48.1"), pick(m.dice, nil, place)))))
		default:
			// OpenSSL decodes all but the first of these, and Go none.
			add(pick(m.dice, "1.2.3", "2.16.840.1.113730.1.1", "1.3.6.1.5.5.7.1.14", "1.3.6.1.5.5.7.1.7", "2.5.29.18"),
				pick(m.dice, sequence(), text(tagUTF8, "text"), sequence(sequence(id("1.3.6.1.5.5.7.21.1")))))
		}
	}
}
