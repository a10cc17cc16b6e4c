package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEachOperandGetsASwitch(t *testing.T) {
	const (
		source = `package p
const k = true && false
var v = a && b &&
	c || d
`
		wantCopy = `package p
const k = true && false
var v = (!isMutant(1) && (isMutant(2) || a) && (isMutant(3) || b) &&
	(isMutant(4) || c)) || (!isMutant(5) && d)
`
		wantList = `1 DROP_OPERAND p.go:3:9
2 DROP_OPERAND p.go:3:9
3 DROP_OPERAND p.go:3:14
4 DROP_OPERAND p.go:4:2
5 DROP_OPERAND p.go:4:7
`
	)
	checkCopy(t, operands, source, wantCopy, wantList)
}

func TestEachOperatorGetsASwitch(t *testing.T) {
	const (
		source = `package p
const k = 1 < 2
func f() { i++ }
var v = a || b < c
`
		wantCopy = `package p
const k = 1 < 2
func f() { func() { if isMutant(1) { i-- } else { i++ } }() }
var v = (isMutant(2) && ((a) && (b < c)) || !isMutant(2) && (a || ` +
			`(isMutant(3) && ((b) <= (c)) || !isMutant(3) && ((isMutant(4) && ((b) >= (c)) || !isMutant(4) && (b < c))))))
`
		wantList = `1 INCREMENT_DECREMENT p.go:3:13
2 INVERT_LOGICAL p.go:4:11
3 CONDITIONALS_BOUNDARY p.go:4:16
4 CONDITIONALS_NEGATION p.go:4:16
`
	)
	checkCopy(t, conditions, source, wantCopy, wantList)
}

func checkCopy(t *testing.T, mutants kind, source, wantCopy, wantList string) {
	t.Helper()
	path, dir := filepath.Join(t.TempDir(), "p.go"), t.TempDir()
	if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	var list strings.Builder
	if err := prepare(&list, mutants, dir, []string{path}); err != nil {
		t.Fatal(err)
	}
	if list.String() != wantList {
		t.Errorf("the mutants are:\n%s", &list)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "p.go")); err != nil || string(got) != wantCopy {
		t.Errorf("the copy is (%v):\n%s", err, got)
	}
}
