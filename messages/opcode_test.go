package messages

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// declaredOps returns the package's constants of type OpCode, by name.
func declaredOps(t *testing.T) map[string]OpCode {
	t.Helper()
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	ops := map[string]OpCode{}
	for _, name := range slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") }) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok || spec.Type == nil || types.ExprString(spec.Type) != "OpCode" || len(spec.Values) == 0 {
				continue
			}
			code, err := strconv.Atoi(types.ExprString(spec.Values[0]))
			if err != nil {
				t.Fatalf("the value of %s must be a decimal number: %v", spec.Names[0], err)
			}
			ops[spec.Names[0].Name] = OpCode(code)
		}
	}
	return ops
}

func TestEveryOperationHasARow(t *testing.T) {
	notRequests := []OpCode{OpNotification, OpError, OpReattach, OpRejected}
	declared, listed := declaredOps(t), OpCodes()
	for name, op := range declared {
		if slices.Contains(listed, op) == slices.Contains(notRequests, op) {
			t.Errorf("%s needs a row in opTable in messages/opcode.go, unless no client can request it", name)
		}
	}
	if len(declared) != len(listed)+len(notRequests) {
		t.Errorf("found %d constants for %d operations: each needs a code of its own", len(declared), len(listed)+len(notRequests))
	}
}

func TestEveryOperationHasAConsistentRow(t *testing.T) {
	neither := []OpCode{OpSync, OpPing, OpAuth, OpSASL, OpWhoAmI, OpSetWatches, OpAddWatch, OpCheckWatches, OpRemoveWatches}
	names := map[string]bool{}
	for _, op := range OpCodes() {
		if names[op.String()] || op.Short() == "NA" {
			t.Errorf("%v needs a unique name and an abbreviation", op)
		}
		names[op.String()] = true
		if op.IsWrite() && op.IsRead() || (op.IsWrite() || op.IsRead()) == slices.Contains(neither, op.Base()) {
			t.Errorf("%v must be either a read or a write, unless it concerns only the session", op)
		}
		if op.IsKeeper() != (op >= OpFilteredList && op < OpPut) {
			t.Errorf("%v must set keeperFor if, and only if, its code is in Keeper's range", op)
		}
		for _, other := range []OpCode{op.Base(), op.Equivalent()} {
			if other != op && (!other.Known() || other.Base() != other || other.IsWrite() != op.IsWrite() || other.IsRead() != op.IsRead()) {
				t.Errorf("%v refers to %v, which is not a base operation of the same kind", op, other)
			}
		}
	}
}
