//go:build unix

package workload

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/troupekeeper/troupe/bench/wire"
)

// position describes where in a file an operation appears.
type position struct {
	name  string
	key   string // that operations accept only in this position
	kinds []kind // nil allows all operations
}

var (
	inSteps    = position{name: "steps", key: "count"}
	inMix      = position{name: "a mix", key: "weight"}
	inMulti    = position{name: "a multi", key: "count", kinds: []kind{opCreate, opDelete, opSet}}
	inReaction = position{name: "on-event", key: "count", kinds: []kind{opGet, opExists, opList, opGetACL, opSync}}
)

// opKeys lists the keys that each operation accepts in addition to "op".
var opKeys = [opConnect][]string{
	opGet:      {"tree", "pick", "watch", "on-event"},
	opExists:   {"tree", "pick", "watch", "on-event"},
	opList:     {"tree", "pick", "watch", "on-event"},
	opSet:      {"tree", "pick", "size"},
	opCreate:   {"tree", "pick", "size", "mode"},
	opDelete:   {"tree"},
	opMulti:    {"ops"},
	opGetACL:   {"tree", "pick"},
	opSetACL:   {"tree", "pick"},
	opAddWatch: {"tree", "pick", "mode", "on-event"},
}

const (
	pickUniform    = "uniform"
	pickZipf       = "zipf"
	pickSequential = "sequential"
)

// op reads an operation: a mapping, or just the name of an operation that needs no keys.
func (p *parser) op(n *yaml.Node, g *groupSpec, at position) *opSpec {
	if n.Kind == yaml.ScalarNode {
		n = &yaml.Node{Kind: yaml.MappingNode, Line: n.Line, Content: []*yaml.Node{{Value: "op", Line: n.Line}, n}}
	}
	o := &opSpec{kind: p.opKind(n, at)}
	keys := append([]string{"op", at.key}, opKeys[o.kind]...)
	if at.kinds != nil {
		keys = slices.DeleteFunc(keys, func(key string) bool { return key == "watch" || key == "on-event" })
	}
	f := p.fields(n, "operation "+o.kind.String()+" in "+at.name, keys...)
	o.count, o.weight = f.integer("count", 1, 1, maxMultiOps), f.integer("weight", 1, 0, maxWeight)
	if slices.Contains(keys, "tree") && p.err == nil {
		o.tree = p.treeOf(f)
	}
	if p.err != nil {
		return o
	}
	picks := []string{pickUniform, pickZipf, pickSequential}
	o.pick, o.watch = picks[f.choice("pick", picks...)], f.boolean("watch", false)
	switch o.kind {
	case opSet, opDelete:
		o.size = f.sizes(o.tree.size)
	case opCreate:
		o.size = f.sizes(o.tree.size)
		o.mode = wire.CreateKind(f.choice("mode", "persistent", "ephemeral", "sequential", "ephemeral-sequential"))
	case opAddWatch:
		o.watch, o.recursive = true, f.choice("mode", "persistent", "recursive") == 1
	case opMulti:
		f.require("ops")
		total := 0
		for _, item := range f.list("ops") {
			part := p.op(item, g, inMulti)
			o.parts, total = append(o.parts, part), total+part.count
		}
		if total > maxMultiOps {
			p.fail(n, "invalid multi: %d operations, but the maximum is %d", total, maxMultiOps)
		}
	}
	p.watch(f, o, g)
	return o
}

// opKind reads the key "op", which determines the other keys.
func (p *parser) opKind(n *yaml.Node, at position) kind {
	names := kindNames[:opConnect]
	if at.kinds != nil {
		names = nil
		for _, k := range at.kinds {
			names = append(names, k.String())
		}
	}
	f := fields{decoder: p.decoder, node: n, what: "an operation", values: map[string]*yaml.Node{}}
	p.entries(n, f.what, func(key, value *yaml.Node) { f.values[key.Value] = value })
	f.require("op")
	if op := f.values["op"]; op != nil && !slices.Contains(names, op.Value) {
		p.invalid(op, "op", "one of "+strings.Join(names, ", ")+" in "+at.name)
	}
	return kind(slices.Index(kindNames[:], names[f.choice("op", names...)]))
}

// treeOf reads the key "tree", which is optional if there is only one subtree.
func (p *parser) treeOf(f fields) *treeSpec {
	if n := f.values["tree"]; n != nil && p.trees[n.Value] != nil {
		return p.trees[n.Value]
	}
	var names []string
	for _, t := range p.w.trees {
		names = append(names, t.name)
	}
	if len(names) == 0 {
		p.fail(f.node, "%s needs nodes, but the workload has no tree", f.what)
	} else if len(names) > 1 {
		f.require("tree")
	}
	if i := f.choice("tree", names...); p.err == nil {
		return p.w.trees[i]
	}
	return nil
}

// watch validates the watch of an operation and reads its reactions.
func (p *parser) watch(f fields, o *opSpec, g *groupSpec) {
	if !o.watch {
		if f.has("on-event") {
			p.fail(f.values["on-event"], "on-event requires `watch: true`")
		}
		return
	}
	mode := "one-shot"
	if o.recursive {
		mode = "recursive"
	} else if o.kind == opAddWatch {
		mode, o.tree.persistent = "persistent", true
	}
	key := [2]int{g.index, o.tree.index}
	if other, ok := p.watchKinds[key]; ok && other != mode {
		p.fail(f.node, "client group %s sets both %s and %s watches in subtree %s: use a separate group for each kind",
			g.name, other, mode, o.tree.name)
	}
	p.watchKinds[key], o.tree.watched = mode, true
	for _, item := range f.oneOrMore("on-event") {
		switch {
		case item.Value != "again":
			o.reactions = append(o.reactions, p.op(item, g, inReaction))
		case o.kind == opAddWatch:
			p.fail(item, "invalid on-event \"again\": a %s watch remains set after an event", mode)
		default:
			o.reactions = append(o.reactions, o)
		}
	}
}
