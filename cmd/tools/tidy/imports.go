package main

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

const (
	protoactorModule = "github.com/asynkron/protoactor-go"
	protoactorPath   = protoactorModule + "/actor"
)

// eachImport calls visit with every import of a file, its path and line.
func eachImport(f *File, visit func(target string, line int)) {
	for _, spec := range f.Syntax.Imports {
		visit(strings.Trim(spec.Path.Value, `"`), f.Line(spec.Pos()))
	}
}

// checkImportDirection enforces that imports go down only, by the table Policy.MayImport. It also keeps test kits out of production
// code, because a kit may import higher layers than the packages around it.
func checkImportDirection(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		allowed, known := p.mayImport(path.Dir(f.Path), f.IsTest())
		eachImport(f, func(target string, line int) {
			ours, isOurs := strings.CutPrefix(target, t.Module+"/")
			if isOurs && !f.IsTest() && !within(f.Path, p.Kits) && within(ours+"/doc.go", p.Kits) {
				found = append(found, Finding{f.Path, line, "import-direction", fmt.Sprintf(
					"must not import the test kit %s: only tests and other kits may.", ours)})
				return
			}
			for dir, prefix := range p.MustNotImport {
				if isOurs && !f.IsTest() && strings.HasPrefix(f.Path, dir+"/") && strings.HasPrefix(ours, prefix) {
					found = append(found, Finding{f.Path, line, "import-direction", fmt.Sprintf(
						"must not import %s: pass what it needs as an argument, in server/features.go.", ours)})
				}
			}
			if !isOurs || !known || t.Module == "" || within(ours, allowed) {
				return
			}
			found = append(found, Finding{f.Path, line, "import-direction", fmt.Sprintf(
				"must not import %s, only %s: imports point down. To reach a higher layer, send a message to a PID passed in at spawn.",
				ours, strings.Join(allowed, ", "))})
		})
	})
	return found
}

// checkInward keeps the packages below a folder from importing the package that uses them. Kits and tests start what they
// test and may.
func checkInward(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		if f.IsTest() || !within(f.Path, p.Inward) || within(f.Path, slices.Concat(p.Kits, p.Outward)) {
			return
		}
		eachImport(f, func(target string, line int) {
			ours, isOurs := strings.CutPrefix(target, t.Module+"/")
			if isOurs && t.Module != "" && strings.HasPrefix(path.Dir(f.Path), ours+"/") && !slices.Contains(p.Contracts, ours) {
				found = append(found, Finding{f.Path, line, "import-inward", fmt.Sprintf(
					"is a subpackage of %s and must not import it, because %s imports this package. Pass the dependency in, or move it "+
						"down.", ours, ours)})
			}
		})
	})
	return found
}

// mayImport finds the row of the longest folder that holds dir.
func (p *Policy) mayImport(dir string, isTest bool) ([]string, bool) {
	for at := dir; at != "."; at = path.Dir(at) {
		row, ok := p.MayImport[at]
		if !ok {
			continue
		}
		if isTest {
			row = append(slices.Clone(row), p.TestsMayImport[at]...)
		}
		return row, true
	}
	return nil, false
}

// checkProtoactor enforces the split of core and mailbox: in a core's package only the files that are named after an actor
// know the actor library, the other way round such a file holds an actor, and of the library only the package actor is used.
func checkProtoactor(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		uses := false
		eachImport(f, func(target string, line int) {
			if target != protoactorModule && !strings.HasPrefix(target, protoactorModule+"/") {
				return
			}
			uses = true
			if text := p.protoactorFault(f, target); text != "" {
				found = append(found, Finding{f.Path, line, "protoactor", text})
			}
		})
		if !uses && !f.IsTest() && within(f.Path, p.Mailboxes) && !within(f.Path, slices.Concat(p.Plumbing, p.Kits)) {
			found = append(found, Finding{f.Path, 1, "protoactor",
				"is named like an actor file but contains no actor; name the file after its job."})
		}
	})
	return found
}

func (p *Policy) protoactorFault(f *File, target string) string {
	switch {
	case target != protoactorPath:
		return "uses " + target + "; only the library's package actor may be used (Troupe has its own persistence, links and election)."
	case within(f.Path, []string{"messages", "persistence", "bench"}):
		return "imports the actor library, but messages and persistence hold only values and files. Move the actor to actors/ or cluster/."
	case f.IsTest() || !within(f.Path, []string{"actors", "cluster"}):
		return ""
	case within(f.Path, slices.Concat(p.Mailboxes, p.Plumbing, p.Kits)):
		return ""
	}
	return "holds pure logic and must not import the actor library; put the actor into actor.go or actor_<name>.go, and return an Outbox."
}

// checkCorePurity keeps I/O, logging, locks and real randomness out of the cores.
func checkCorePurity(t *Tree, p *Policy) (found []Finding) {
	t.Go(func(f *File) {
		if f.IsTest() || !within(f.Path, p.Cores) || within(f.Path, slices.Concat(p.Mailboxes, p.Plumbing, p.Edges, p.Kits)) {
			return
		}
		eachImport(f, func(target string, line int) {
			if slices.Contains(p.Impure, target) {
				found = append(found, Finding{f.Path, line, "core-purity", fmt.Sprintf(
					"holds pure logic and must not import %q: do the I/O in the actor's file or behind an injected interface.", target)})
			}
		})
	})
	return found
}
