//go:build unix

package workload

import (
	"fmt"
	"math"
	"os"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"

	"github.com/troupekeeper/troupe/bench/wire"
	"github.com/troupekeeper/troupe/messages/text"
)

// Sizes on the wire, in bytes.
const (
	defaultFrameBytes  = 1<<20 - 1 // jute.maxbuffer
	maxRequestBytes    = math.MaxInt32
	maxReplyBytes      = 64 << 20 // that package wire accepts
	requestHeaderBytes = 8
	multiHeaderBytes   = 9
	statReplyBytes     = wire.ReplyHeaderBytes + 4 + wire.StatBytes // without the value or the names
)

// Memory per item in bytes, without paths and values. The generator's numbers include the garbage between two collections.
const (
	generatorBase    = 48 << 20
	generatorNode    = 400
	generatorCounter = 96 // of a parent's children, or of a persistent watch
	generatorClient  = 2 << 10
	generatorWatch   = 100
	generatorChild   = 40
	generatorRequest = 300
	generatorPart    = 100
	garbageFactor    = 2 // for buffers

	serverNode    = 150
	serverSession = 16 << 10
	serverWatch   = 90

	// assumedRate stands in for the unknown speed of a closed loop that sets watches, in operations per second.
	assumedRate = 10_000
)

// needs estimates the bytes that a workload needs. The numbers are floats because the products can exceed any integer.
type needs struct {
	// The generator's memory.
	nodes, watches, requests, clients float64

	server         float64
	unbounded      bool    // a closed loop creates nodes for a duration
	request, reply float64 // the largest
	oversized      string  // describes a message that no frame can hold

	trees        map[*treeSpec]*treeNeeds
	replyBuffers map[*groupSpec]float64 // a session keeps the buffer of its largest reply
}

type treeNeeds struct {
	path, acl           float64 // bytes for a child of a parent
	parents, children   float64 // children is per parent
	created, ephemeral  float64 // nodes that clients have added, and the ephemeral ones among them
	meanValue, maxValue float64 // of the leaves
	listed              bool
	watches             map[*groupSpec]float64
}

func (t *treeNeeds) leaves() float64 { return t.parents * max(1, t.children) }

// Needs describes in one line the memory that the workload needs, and its largest messages.
func (w *Workload) Needs() string {
	n := w.needs()
	text := fmt.Sprintf("needs about %s of memory in the generator and %s for data on each server",
		formatBytes(n.generator()), formatBytes(n.server))
	if n.unbounded {
		text += ", plus the nodes that it creates as fast as the server allows"
	}
	text += fmt.Sprintf("; largest request: %s, largest reply: %s", formatBytes(n.request), formatBytes(n.reply))
	if n.request > defaultFrameBytes {
		return text + fmt.Sprintf("; the server's jute.maxbuffer must be raised above its default of %d bytes", defaultFrameBytes)
	}
	return text + fmt.Sprintf(" (by default, jute.maxbuffer limits requests to %d bytes)", defaultFrameBytes)
}

func formatBytes(bytes float64) string { return text.FormatSize(int64(min(bytes, 1<<62))) }

// fits returns an error if a message is too large for a frame, or if the generator needs more than limit bytes. source names the limit.
func (w *Workload) fits(limit float64, source string) error {
	n := w.needs()
	if n.oversized != "" {
		return fmt.Errorf("%s%s: %s", w.source, w.overrides, n.oversized)
	}
	if n.generator() <= limit {
		return nil
	}
	cause := "nodes; reduce children, name-length or the number of creates"
	switch max(n.nodes, n.watches, n.requests, n.clients) {
	case n.watches:
		cause = "watches; reduce the number of clients or of watched nodes"
	case n.requests:
		cause = "outstanding requests; reduce window, size or the number of clients"
	case n.clients:
		cause = "clients and their replies; reduce size or the number of clients"
	}
	return fmt.Errorf("%s%s: the generator needs about %s of memory, but %s allows only %s; most of it is for %s",
		w.source, w.overrides, formatBytes(n.generator()), source, formatBytes(limit), cause)
}

// memoryLimit returns the bytes that this process may use, and the source of that limit.
func memoryLimit() (limit float64, source string) {
	limit = math.Inf(1)
	lower := func(bytes float64, name string) {
		if bytes < limit {
			limit, source = bytes, name
		}
	}
	if bytes, err := memlimit.FromSystem(); err == nil && bytes > 0 {
		lower(float64(bytes), "this machine")
	}
	if bytes, err := memlimit.FromCgroup(); err == nil && bytes > 0 {
		lower(float64(bytes), "the memory limit of its cgroup")
	}
	var r unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_AS, &r) == nil {
		// The Go runtime has already reserved over a gigabyte of addresses. Further threads and fragmentation take up to half of the rest.
		const reservedHeap = generatorBase + 16<<20
		var pages float64
		statm, _ := os.ReadFile("/proc/self/statm") // exists only on Linux
		_, _ = fmt.Sscan(string(statm), &pages)
		lower(reservedHeap+(float64(r.Cur)-pages*float64(os.Getpagesize()))/2, "its address space limit (ulimit -v)")
	}
	return limit, source
}

func (n *needs) generator() float64 {
	return generatorBase + n.nodes + n.watches + n.requests + n.clients
}

func (w *Workload) needs() *needs {
	clients := float64(w.clients())
	n := &needs{
		clients: clients * generatorClient, server: clients * serverSession,
		trees: map[*treeSpec]*treeNeeds{}, replyBuffers: map[*groupSpec]float64{},
	}
	for _, t := range w.trees {
		n.addTree(t, len("/bench/"+w.Name+"-12345678"))
	}
	peak := n.server
	for _, ph := range w.phases {
		for _, a := range ph.activities {
			n.addState(ph, a)
		}
		requests := 0.0
		for _, a := range ph.activities {
			requests += n.addTraffic(ph, a)
		}
		n.requests, peak = max(n.requests, requests), max(peak, n.server)
	}
	n.server = peak
	for g, bytes := range n.replyBuffers {
		n.clients += float64(g.count) * bytes
	}
	for _, spec := range w.trees {
		t := n.trees[spec]
		if !t.listed { // the cleanup lists every parent, but after the sessions have ended
			t.created = max(0, t.created-t.ephemeral)
		}
		n.addList(spec)
	}
	return n
}

func (n *needs) addTree(spec *treeSpec, rootBytes int) {
	const aclEntryBytes = 54
	t := &treeNeeds{
		path:    float64(rootBytes + 1 + len(spec.name) + max(1, len(spec.fanout))*(1+spec.nameLength)),
		acl:     float64(len(wire.OpenACL) + (spec.aclEntries-1)*aclEntryBytes),
		parents: 1, meanValue: spec.size.mean(), maxValue: float64(spec.size.largest), watches: map[*groupSpec]float64{},
	}
	for _, children := range spec.fanout {
		t.parents, t.children = t.leaves(), float64(children)
	}
	n.trees[spec] = t
	nodes := float64(spec.nodes())
	n.nodes += nodes*(generatorNode+garbageFactor*t.path) + t.parents*generatorCounter + garbageFactor*t.acl
	if spec.persistent {
		n.nodes += t.leaves() * generatorCounter
	}
	n.server += nodes*float64(serverNode+spec.nameLength) + t.leaves()*t.meanValue + t.acl
	n.request = max(n.request, n.message(&opSpec{kind: opCreate, tree: spec, size: spec.size}).largest)
}

// addList accounts for a list of the current children of one parent.
func (n *needs) addList(spec *treeSpec) {
	t := n.trees[spec]
	bytes := statReplyBytes + (t.children+t.created/t.parents)*float64(4+spec.nameLength)
	if n.reply = max(n.reply, bytes); bytes > maxReplyBytes {
		n.oversized = fmt.Sprintf("the child list of a parent in subtree %s has %s, but the maximum size of a reply is %s; "+
			"reduce name-length, or spread the nodes over more parents, as in `children: [100, 1000]`",
			spec.name, formatBytes(bytes), formatBytes(maxReplyBytes))
	}
}

// addState accounts for the nodes, values and watches that an activity leaves behind.
func (n *needs) addState(ph *phaseSpec, a *activitySpec) {
	total, clients := ph.operations(a), float64(a.group.count)
	endless := math.IsInf(total, 1)
	if endless {
		total = assumedRate * ph.duration.Seconds()
	}
	perSession := total // operations of the sessions that exist at one time
	if ending := a.share(opClose, opExpire); ending > 0 {
		perSession = min(total, clients/ending)
	}
	type change struct{ creates, ephemeral, deletes, bytes float64 }
	changes := map[*treeSpec]change{}
	a.eachOp(func(o *opSpec, share float64) {
		t, c, count := n.trees[o.tree], changes[o.tree], share*total
		switch {
		case o.watch:
			n.addWatches(o, a.group, share*perSession)
		case o.kind == opSet:
			growth := max(0, o.size.mean()-t.meanValue) * min(count, t.leaves())
			t.meanValue, t.maxValue = t.meanValue+growth/t.leaves(), max(t.maxValue, float64(o.size.largest))
			n.server += growth
		case o.kind == opDelete:
			c.deletes += count
			changes[o.tree] = c
		case o.kind == opCreate:
			if o.mode&wire.Ephemeral != 0 {
				count = share * perSession
				c.ephemeral += count
			}
			c.creates, c.bytes = c.creates+count, c.bytes+count*o.size.mean()
			changes[o.tree] = c
		}
	})
	for spec, c := range changes {
		t := n.trees[spec]
		added := max(c.creates-c.deletes, -t.created)
		if endless && added > 0 {
			n.unbounded = n.unbounded || added > c.ephemeral || perSession == total
			continue
		}
		t.created, t.ephemeral = t.created+added, t.ephemeral+c.ephemeral
		n.nodes += max(0, added) * generatorChild
		n.server += added * (float64(serverNode+spec.nameLength) + c.bytes/max(1, c.creates))
	}
}

func (n *needs) addWatches(o *opSpec, g *groupSpec, count float64) {
	t := n.trees[o.tree]
	targets := t.leaves()
	if o.recursive {
		targets = 1
	} else if o.kind == opList {
		targets = t.parents
	}
	added := max(0, min(count, targets*float64(g.count)-t.watches[g]))
	t.watches[g] += added
	n.watches += added * generatorWatch
	n.server += added * serverWatch
}

// addTraffic accounts for an activity's messages, and returns the memory of its outstanding requests.
func (n *needs) addTraffic(ph *phaseSpec, a *activitySpec) float64 {
	clients, total := float64(a.group.count), ph.operations(a)
	var mean, largest, parts, reactions float64
	for _, o := range a.ops {
		if o.weight == 0 {
			continue
		}
		m, share := n.message(o), float64(o.count*o.weight)/a.roundSize()
		mean, largest, parts = mean+share*m.mean, max(largest, m.mean), parts+share*m.parts
		if m.mean > maxRequestBytes || m.reply > maxReplyBytes {
			n.oversized = fmt.Sprintf("a multi in phase %s has a request of %s and a reply of %s, but the maximum sizes are %s and %s; "+
				"reduce its count or size",
				ph.name, formatBytes(m.mean), formatBytes(m.reply), formatBytes(maxRequestBytes), formatBytes(maxReplyBytes))
		}
		burst := 0.0
		for _, sent := range slices.Concat([]*opSpec{o}, o.reactions) {
			m := n.message(sent)
			n.request, n.reply = max(n.request, m.largest), max(n.reply, m.reply)
			buffer := m.reply * min(1, share*total/clients)
			if t := n.trees[sent.tree]; sent.kind == opList { // lists are checked while they arrive, without a buffer
				t.listed = true
				n.addList(sent.tree)
			} else if sent.kind == opGet { // a client may never see a rare size
				buffer = min(buffer, (statReplyBytes+t.meanValue)*share*total/clients)
			}
			n.replyBuffers[a.group] = max(n.replyBuffers[a.group], buffer)
			if sent != o {
				burst += float64(sent.count) * (generatorRequest + garbageFactor*m.mean)
			}
		}
		reactions = max(reactions, burst)
	}
	outstanding := min(clients*float64(a.window), total)
	buffered := outstanding
	if a.lockstep {
		outstanding, buffered = 1, 1
	} else if a.rate() > 0 { // allows for a second of backlog; an open loop skips clients whose sockets are full
		outstanding = min(outstanding, math.Ceil(max(a.rateFrom, a.rateTo)))
		buffered = min(outstanding, clients)
	}
	// A request is encoded into one buffer, appended to the session's, and that is copied when it grows and after a partial write.
	buffers := buffered*mean + largest + max(largest, 2*buffered/clients*mean)
	return outstanding*(generatorRequest+parts*generatorPart) + garbageFactor*buffers + clients*reactions
}

// messageSizes describes the frames of one operation. reply is the largest reply, except for a list.
type messageSizes struct{ mean, largest, reply, parts float64 }

func (n *needs) message(o *opSpec) messageSizes {
	fixed, m, t := requestHeaderBytes+8.0, messageSizes{reply: statReplyBytes}, n.trees[o.tree]
	if t != nil {
		fixed += t.path
	}
	switch o.kind {
	case opGet:
		m.reply += t.maxValue
	case opGetACL:
		m.reply += t.acl
	case opSetACL:
		fixed += t.acl
	case opCreate:
		fixed, m.reply = fixed+t.acl, wire.ReplyHeaderBytes+4+t.path
		fallthrough
	case opSet:
		m.mean, m.largest = 4+o.size.mean(), 4+float64(o.size.largest)
	case opDelete:
		m.reply = wire.ReplyHeaderBytes
	case opMulti:
		fixed, m.reply = requestHeaderBytes+multiHeaderBytes, wire.ReplyHeaderBytes+multiHeaderBytes
		for _, part := range o.parts {
			p, count := n.message(part), float64(part.count)
			fixed += count * (multiHeaderBytes - requestHeaderBytes)
			m.mean, m.largest, m.parts = m.mean+count*p.mean, m.largest+count*p.largest, m.parts+count
			m.reply += count * (p.reply + multiHeaderBytes - wire.ReplyHeaderBytes)
		}
	}
	m.mean, m.largest = m.mean+fixed, m.largest+fixed
	return m
}
