package auth

import (
	"errors"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// SchemeEnsemble is the name of the scheme with which a client names the ensemble that it expects to reach.
const SchemeEnsemble = "ensemble"

// ErrOtherEnsemble means that the client expects a different ensemble. The connection is closed without a reply, because clients treat
// an authentication error as fatal but try the next server after a lost connection.
var ErrOtherEnsemble = errors.New("the client expects a different ensemble")

// EnsembleClaim is the result of checking the ensemble name that a client sent.
type EnsembleClaim uint8

// The possible results are: the client named this ensemble; the client named a different ensemble; or the client or this server has no
// ensemble name.
const (
	EnsembleMatched EnsembleClaim = iota
	EnsembleMismatched
	EnsembleUnnamed
)

// Ensemble implements the "ensemble" scheme, whose credential is the name of the ensemble that the client expects. It establishes no
// identity and cannot be used in an ACL.
type Ensemble struct {
	Names []string // names of this ensemble; if empty, any name is accepted
	// Claimed, if not nil, is called with the result of each check. It may be called from any goroutine.
	Claimed func(peer Peer, name string, claim EnsembleClaim)
}

// Scheme returns "ensemble".
func (*Ensemble) Scheme() string { return SchemeEnsemble }

// Authenticate never returns an identity. It returns ErrOtherEnsemble if the name does not match.
func (e *Ensemble) Authenticate(peer Peer, credentials []byte) ([]messages.Identity, error) {
	name, claim := string(credentials), EnsembleMismatched
	switch {
	case name == "" || len(e.Names) == 0:
		claim = EnsembleUnnamed
	case slices.Contains(e.Names, name):
		claim = EnsembleMatched
	}
	if e.Claimed != nil {
		e.Claimed(peer, name, claim)
	}
	if claim == EnsembleMismatched {
		return nil, ErrOtherEnsemble
	}
	return nil, nil
}

// Matches returns false, because no client has an identity in this scheme.
func (*Ensemble) Matches(string, string) bool { return false }

// ValidID returns false, because the scheme cannot be used in an ACL.
func (*Ensemble) ValidID(string) bool { return false }

// Proves returns false, because the scheme establishes no identity.
func (*Ensemble) Proves() bool { return false }
