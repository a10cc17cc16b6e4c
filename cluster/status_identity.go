package cluster

import (
	"cmp"
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// Refusal records that a link with another server was refused because of that server's ensemble id or data directory.
type Refusal struct {
	Server   messages.ServerID
	Ensemble messages.EnsembleID // the other server's ensemble
	Reason   string
	AtMs     int64 // time of the latest attempt in Unix milliseconds; a running server retries several times per second
}

// Refusals returns the latest refusal for each server, sorted by id. The caller must not modify the result.
func (b *StatusBoard) Refusals() []Refusal {
	if list := b.refusals.Load(); list != nil {
		return *list
	}
	return nil
}

// PutRefusal records the latest refusal for a server. The peer actor calls it.
func (b *StatusBoard) PutRefusal(r Refusal) {
	list := slices.DeleteFunc(slices.Clone(b.Refusals()), func(old Refusal) bool { return old.Server == r.Server })
	list = append(list, r)
	slices.SortFunc(list, func(x, y Refusal) int { return cmp.Compare(x.Server, y.Server) })
	b.refusals.Store(&list)
}
