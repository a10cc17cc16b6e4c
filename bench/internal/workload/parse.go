//go:build unix

package workload

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/bench/load"
)

const (
	maxWeight   = 10_000
	maxDuration = 1000 * time.Hour
	minRate     = 0.001
	maxDepth    = 16
	// openLoopWindow is the default window of an activity with a rate. It is large so that the window does not limit the rate.
	openLoopWindow = 1024
)

// parser builds a Workload from YAML and validates it.
type parser struct {
	*decoder
	w     *Workload
	nodes int // in the subtrees so far
	trees map[string]*treeSpec
	// watchKinds records how each group watches each subtree. Servers differ in how they combine several kinds on one node.
	watchKinds map[[2]int]string
}

func parse(source string, data []byte, scale float64) (*Workload, error) {
	data, err := plainText(data)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	w := &Workload{Name: defaultName(source), source: source, data: data}
	p := &parser{decoder: &decoder{source: source, scale: scale}, w: w, trees: map[string]*treeSpec{}, watchKinds: map[[2]int]string{}}
	root, err := p.document(data)
	if err != nil {
		return nil, err
	}
	if p.expand(root, map[*yaml.Node]int{}); p.err != nil {
		return nil, p.err
	}
	f := p.fields(root, "the workload", "name", "description", "on-error", "tree", "clients", "phases", "thresholds")
	f.require("clients", "phases")
	if p.err != nil {
		return nil, p.err
	}
	if f.has("name") {
		w.Name = p.name(f.values["name"], "name")
	}
	if n := f.values["description"]; n != nil {
		if n.Kind != yaml.ScalarNode {
			p.invalid(n, "description", "text")
		}
		w.Description = strings.Join(strings.Fields(n.Value), " ")
	}
	if scale != 1 {
		w.noteOverride(fmt.Sprintf("scaled by %v", scale))
	}
	w.continueOnError = f.choice("on-error", "stop", "continue") == 1
	if f.has("tree") {
		p.entries(f.values["tree"], "tree", p.tree)
	}
	p.entries(f.values["clients"], "clients", p.group)
	for _, n := range f.list("phases") {
		p.phase(n)
	}
	if !slices.ContainsFunc(w.phases, func(ph *phaseSpec) bool { return ph.measured }) {
		p.fail(f.values["phases"], "no phase is measured: remove `measure: false` from at least one phase")
	}
	for _, n := range f.list("thresholds") {
		p.threshold(n)
	}
	if p.err != nil {
		return nil, p.err
	}
	return w, nil
}

func (p *parser) tree(key, n *yaml.Node) {
	t := &treeSpec{index: len(p.w.trees), name: p.name(key, "subtree name")}
	if n.ShortTag() == "!!null" {
		n = &yaml.Node{Kind: yaml.MappingNode, Line: n.Line}
	}
	f := p.fields(n, "subtree "+t.name, "children", "name-length", "size", "acl")
	for _, level := range f.oneOrMore("children") {
		t.fanout = append(t.fanout, p.integerOf(level, "children", 1, maxNodes))
	}
	if last := len(t.fanout) - 1; last >= maxDepth {
		p.fail(f.values["children"], "invalid children: %d levels, but the maximum is %d", last+1, maxDepth)
	} else if last >= 0 {
		t.fanout[last] = p.scaled(t.fanout[last])
	}
	t.nameLength = f.integer("name-length", minNameLength, minNameLength, maxNameLength)
	t.size = f.sizes(fixedSize(100))
	t.aclEntries = f.integer("acl", 1, 1, maxACLEntries)
	p.w.trees, p.trees[t.name] = append(p.w.trees, t), t
	if p.nodes += t.nodes(); p.nodes > maxNodes {
		p.fail(key, "subtree %s brings the tree to more than %d nodes, which is the maximum", t.name, maxNodes)
	}
}

func (p *parser) group(key, n *yaml.Node) {
	g := &groupSpec{index: len(p.w.groups), name: p.name(key, "group name")}
	f := p.fields(n, "client group "+g.name, "count", "session-timeout")
	f.require("count")
	g.count = p.scaled(f.integer("count", 1, 1, maxClients))
	g.timeout = f.duration("session-timeout", 100*time.Millisecond, time.Hour)
	p.w.groups = append(p.w.groups, g)
	if p.w.clients() > maxClients {
		p.fail(key, "client group %s brings the total to %d clients, but the maximum is %d", g.name, p.w.clients(), maxClients)
	}
}

// maxClients leaves sessions for the probes.
const maxClients = load.SessionsMax - 1000

func (p *parser) phase(n *yaml.Node) {
	f := p.fields(n, "a phase", "name", "measure", "duration", "run")
	f.require("name")
	if p.err != nil {
		return
	}
	ph := &phaseSpec{name: p.name(f.values["name"], "phase name"), measured: f.boolean("measure", true)}
	if slices.ContainsFunc(p.w.phases, func(other *phaseSpec) bool { return other.name == ph.name }) {
		p.fail(f.values["name"], "duplicate phase name %q", ph.name)
	}
	ph.duration = p.scaledTime(f.duration("duration", time.Millisecond, maxDuration))
	if !f.has("run") && (ph.measured || ph.duration == 0) {
		p.fail(n, "missing key \"run\" in phase %s; for a pause, specify a duration and `measure: false`", ph.name)
	}
	for _, item := range f.list("run") {
		p.activity(item, ph)
	}
	p.w.phases = append(p.w.phases, ph)
}

func (p *parser) scaledTime(d time.Duration) time.Duration {
	if d == 0 {
		return 0
	}
	return max(time.Millisecond, time.Duration(float64(d)*p.scale))
}

func (p *parser) activity(n *yaml.Node, ph *phaseSpec) {
	f := p.fields(n, "an activity", "clients", "steps", "mix", "repeat", "window", "rate", "ramp-up", "lockstep", "connect")
	f.require("clients")
	var names []string
	for _, g := range p.w.groups {
		names = append(names, g.name)
	}
	index := f.choice("clients", names...)
	if p.err != nil {
		return
	}
	a := &activitySpec{group: p.w.groups[index], lockstep: f.boolean("lockstep", false), connect: f.boolean("connect", false)}
	if slices.ContainsFunc(ph.activities, func(other *activitySpec) bool { return other.group == a.group }) {
		p.fail(f.values["clients"], "client group %s has two activities in phase %s: use a mix, or define a second group", a.group.name, ph.name)
	}
	if a.repeat = p.scaled(f.integer("repeat", 0, 1, maxCount)); a.repeat == 0 && ph.duration == 0 {
		a.repeat = 1
	}
	p.pacing(f, a, ph)
	if f.has("steps") == f.has("mix") {
		p.fail(n, "invalid activity: specify either steps or mix")
	}
	for _, item := range f.list("steps") {
		a.ops = append(a.ops, p.op(item, a.group, inSteps))
	}
	for _, item := range f.list("mix") {
		o := p.op(item, a.group, inMix)
		a.ops, a.weight = append(a.ops, o), a.weight+o.weight
	}
	for _, o := range a.ops {
		a.perRound[o.kind] += float64(o.count * o.weight)
	}
	if f.has("mix") && a.weight == 0 {
		p.fail(f.values["mix"], "invalid mix: at least one weight must be greater than 0")
	}
	ph.activities = append(ph.activities, a)
}

// pacing reads the keys that determine when an activity sends.
func (p *parser) pacing(f fields, a *activitySpec, ph *phaseSpec) {
	a.window = 1
	if n := f.values["rate"]; n != nil {
		a.window = openLoopWindow
		if n.Kind == yaml.MappingNode {
			ramp := p.fields(n, "a rate", "from", "to")
			if ramp.require("from", "to"); p.err != nil {
				return
			}
			a.rateFrom, a.rateTo = p.numberOf(ramp.values["from"], "from", 0, load.RateMax), p.numberOf(ramp.values["to"], "to", 0, load.RateMax)
			if ph.duration == 0 || a.rateFrom+a.rateTo == 0 {
				p.fail(n, "invalid rate: a ramp requires a phase with a duration, and a rate above 0 at one end")
			}
		} else {
			a.rateFrom = p.numberOf(n, "rate", minRate, load.RateMax)
			a.rateTo = a.rateFrom
		}
		a.rateFrom, a.rateTo = a.rateFrom*p.scale, a.rateTo*p.scale
	}
	a.window, a.fixedWindow = f.integer("window", a.window, 1, load.WindowMax), f.has("window")
	a.rampUp = p.scaledTime(f.duration("ramp-up", time.Millisecond, maxDuration))
	if ph.duration > 0 && a.rampUp > ph.duration {
		p.fail(f.values["ramp-up"], "invalid ramp-up: must not be longer than the duration of phase %s", ph.name)
	}
	for _, key := range []string{"rate", "window", "ramp-up"} {
		if a.lockstep && f.has(key) {
			p.fail(f.values[key], "%s cannot be combined with lockstep, which sends one operation at a time", key)
		}
	}
}
