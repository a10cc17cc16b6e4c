package prep

import "github.com/troupekeeper/troupe/messages/jute"

// guardedVersion turns the guard that may follow a request into the version to expect: any if the node matches, otherwise one that it does
// not have. So the request fails where a wrong version does, after the checks of session and ACL.
func (p *Processor) guardedVersion(d *jute.Decoder, path string, version int32) int32 {
	g, guarded := jute.DecodeGuard(d, version)
	if !guarded {
		return version
	}
	node, _ := p.pending.get(path)
	matches := func(want, is int32) bool { return want == -1 || want == is }
	if node.czxid == g.Czxid && matches(g.Version, node.version) && matches(g.Aversion, node.aversion) && matches(g.Creates, node.creates) {
		return -1
	}
	wrong := int32(0)
	for wrong == node.version || wrong == node.aversion {
		wrong++
	}
	return wrong
}
