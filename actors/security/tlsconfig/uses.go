package tlsconfig

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
)

// Uses tracks all of a server's TLS sources by purpose. Both the zero value and a nil pointer represent an empty set. It is safe for
// concurrent use.
type Uses struct {
	mu   sync.Mutex
	list []use

	member atomic.Pointer[member] // see AddMember
}

type member struct {
	source   *Source
	hosts    func() []string
	accepted [2]atomic.Pointer[x509.Certificate] // by role, the last of its own certificates that its truststore has accepted
}

type use struct {
	name   string
	source *Source
}

// hasSeparateStores reports whether the certificates of clients have a store that s lacks.
func (s *Source) hasSeparateStores() bool {
	return s.clients.key != s.key || s.clients.trust != s.trust
}

// appendNew appends the values that the list lacks, because sources may share a file.
func appendNew[T comparable](list []T, values ...T) []T {
	return append(list, slices.DeleteFunc(values, func(v T) bool { return slices.Contains(list, v) })...)
}

// UseExpiry is the expiry time of a file, together with its purpose.
type UseExpiry struct {
	Use string
	Expiry
}

// Add registers a source under the name of its purpose. A nil source is ignored.
func (u *Uses) Add(name string, source *Source) {
	if u == nil || source == nil {
		return
	}
	if source.hasSeparateStores() {
		defer u.Add(name, source.clients)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.list = append(u.list, use{name, source})
	source.trust.setAccept(source.dropped.record)
	source.key.setAccept(func(current, next []tls.Certificate) (err error) {
		if m := u.member.Load(); m != nil {
			for _, s := range m.source.verified() {
				if err == nil && s.o.Key.Path == source.o.Key.Path {
					err = s.checkRenewal(current, next, m.hosts())
				}
			}
		}
		return err
	})
}

// AddMember is like Add, for the source of the connections between members. A reload then keeps the previous keys while other members
// would reject the new ones. That applies to all sources with the same keystore file, so that operators can still reach the server. The
// function hosts returns this member's own hosts, and must be safe for concurrent use.
func (u *Uses) AddMember(name string, source *Source, hosts func() []string) {
	if u != nil && source != nil {
		m := &member{source: source, hosts: hosts}
		_ = m.check() // only records whether the certificate is accepted; Check returns the problems
		u.member.Store(m)
		u.Add(name, source)
	}
}

// AddHTTP is like Add, for the source of an HTTP port. That port also rejects the certificates that the other ports know to be revoked.
func (u *Uses) AddHTTP(name string, source *Source) {
	if u != nil && source != nil {
		source.borrows.Store(u)
		u.Add(name, source)
	}
}

func (u *Uses) all() []use {
	if u == nil {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.list)
}

// A Problem is something that an operator should know about a server's certificate files.
type Problem struct {
	Code, Text string // as in a finding of the status
	Serious    bool
}

// Check reloads changed truststores and CRLs, and closes the connections of revoked certificates; see Source.Watch. It reports unusable
// CRLs in truststores, revocations that a reload has dropped, and a member whose own certificate does not match its truststore.
func (u *Uses) Check() (problems []Problem) {
	for _, one := range u.all() {
		one.source.endRevoked()
		if p, found := one.source.dropped.check(one.source); found {
			problems = appendNew(problems, p)
		}
		if err := one.source.trust.get().badCRL; err != nil {
			problems = appendNew(problems, Problem{Code: "crl_unusable", Text: fmt.Sprintf("in its truststore for %s, %v", one.name, err)})
		}
	}
	if u == nil || u.member.Load() == nil {
		return problems
	}
	return append(problems, u.member.Load().check()...)
}

// Truststores returns a fingerprint of the certificates and CRLs in each truststore that is in use, by purpose.
func (u *Uses) Truststores() map[string]string {
	sums := map[string]string{}
	for _, one := range u.all() {
		if trust := one.source.trust.get(); trust.pool != nil {
			sums[one.name+one.source.trustSuffix] = hex.EncodeToString(trust.sum[:])
		}
	}
	return sums
}

// Expires returns the expiry times of all files in use, grouped by purpose.
func (u *Uses) Expires() (all []UseExpiry) {
	for _, one := range u.all() {
		for _, e := range one.source.Expires() {
			all = appendNew(all, UseExpiry{one.name, e})
		}
	}
	return all
}
