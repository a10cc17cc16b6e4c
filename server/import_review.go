package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize/english"

	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/config"
)

// ImportReview describes the nodes in ZooKeeper's data. Both a starting server and troupe import report it.
type ImportReview struct {
	Containers, TTLNodes int
	LargestPath          string   // the node with the most data; "" if no node has data
	LargestBytes         int      // the size of that node's data
	Advice               []string // behavior that will differ, and settings that are needed
}

// ReviewImport visits all imported nodes. The configured argument is true if c is the server's own configuration rather than the
// defaults.
func ReviewImport(p *persistence.Import, c *config.Config, configured bool) ImportReview {
	var r ImportReview
	lost := r.count(p.Tree)
	if int64(r.LargestBytes) > c.Limits.FrameMax {
		// Print exact sizes, because the node size and the limit could look equal after rounding.
		r.add("%s holds %d bytes, but requests are limited to %d bytes: to write nodes this large, set jute.maxbuffer to the value that "+
			"ZooKeeper used", r.LargestPath, r.LargestBytes, c.Limits.FrameMax)
	}
	if lost > 0 {
		r.add("found %d %s without a session: such nodes are deleted at startup, as in ZooKeeper",
			lost, english.PluralWord(lost, "ephemeral node", ""))
	}
	r.checkSchemes(p.Tree)
	if configured {
		r.compareLimits(p.Tree, c)
	}
	return r
}

func (r *ImportReview) add(format string, args ...any) {
	r.Advice = append(r.Advice, fmt.Sprintf(format, args...))
}

// count fills in the numbers, and returns the number of ephemeral nodes that have no session.
func (r *ImportReview) count(t *tree.Tree) (lost int) {
	for path, n := range t.Walk {
		if size := n.DataLength(); size > r.LargestBytes {
			r.LargestPath, r.LargestBytes = string(path), size
		}
		switch owner := n.Owner(); {
		case owner.IsContainer():
			r.Containers++
		case owner.TTL() > 0:
			r.TTLNodes++
		case owner.IsEphemeral():
			if _, ok := t.Session(owner.Session()); !ok {
				lost++
			}
		}
	}
	return lost
}

// checkSchemes adds advice about ACL schemes that need a custom authentication provider.
func (r *ImportReview) checkSchemes(t *tree.Tree) {
	seen := []string{"world", "auth", "digest", "ip", "sasl", "x509", "super"}
	for _, list := range t.ACLs {
		for _, a := range list {
			if s := a.ID.Scheme; !slices.Contains(seen, s) {
				seen = append(seen, s)
				r.add("ACLs use the authentication scheme %q, which is not built in: without a provider for it, those entries grant no "+
					"permissions", s)
			}
		}
	}
}

// compareLimits adds advice about data that conflicts with the configuration.
func (r *ImportReview) compareLimits(t *tree.Tree, c *config.Config) {
	if r.TTLNodes > 0 && !c.Nodes.ExtendedTypes {
		r.add("found %d %s with a TTL, but extendedTypesEnabled=false: existing TTL nodes still expire, but new ones cannot be created",
			r.TTLNodes, english.PluralWord(r.TTLNodes, "node", ""))
	}
	if c.Purge.Interval <= 0 {
		r.add("purging is off (autopurge.purgeInterval=0), and zkCleanup.sh does not see Troupe's files: set it to 1, or the disk will fill up")
	}
	outside := 0
	for _, s := range t.Sessions() {
		if at := time.Duration(s.Timeout) * time.Millisecond; at < c.Session.MinTimeout || at > c.Session.MaxTimeout {
			outside++
		}
	}
	if outside > 0 {
		r.add("found %d %s with a timeout outside the range %v to %v: reconnecting clients get a timeout in that range; "+
			"see minSessionTimeout and maxSessionTimeout",
			outside, english.PluralWord(outside, "session", ""), c.Session.MinTimeout, c.Session.MaxTimeout)
	}
}
