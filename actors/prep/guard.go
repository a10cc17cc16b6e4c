package prep

import (
	"math"

	"github.com/troupekeeper/troupe/messages/jute"
)

// guardedVersion converts the optional guard at the end of a request into an expected version. It returns -1 (any version) if the node
// matches the guard. Otherwise it returns a version that the node does not have. A request with a mismatched guard therefore fails in
// the normal version check, after the session and ACL checks.
func (p *Processor) guardedVersion(d *jute.Decoder, path string, version int32) int32 {
	g, guarded := jute.DecodeGuard(d, version)
	if !guarded {
		return version
	}
	node, _ := p.pending.get(path)
	creates := int32(node.creates)
	if node.creates > math.MaxInt32 {
		creates &= math.MaxInt32 // clients derive the count from the cversion
	}
	if node.czxid == g.Czxid && matches(g.Version, node.version) && matches(g.Aversion, node.aversion) && matches(g.Creates, creates) {
		return -1
	}
	wrong := int32(0)
	for wrong == node.version || wrong == node.aversion {
		wrong++
	}
	return wrong
}
