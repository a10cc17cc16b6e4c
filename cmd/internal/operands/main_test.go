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
var v = (droppedOperand != 1 && (droppedOperand == 2 || a) && (droppedOperand == 3 || b) &&
	(droppedOperand == 4 || c)) || (droppedOperand != 5 && d)
`
		wantList = `1 p.go:3:9 a && b && c
2 p.go:3:9 a
3 p.go:3:14 b
4 p.go:4:2 c
5 p.go:4:7 d
`
	)
	path, dir := filepath.Join(t.TempDir(), "p.go"), t.TempDir()
	if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	var list strings.Builder
	if err := prepare(&list, dir, []string{path}); err != nil {
		t.Fatal(err)
	}
	if list.String() != wantList {
		t.Errorf("the mutants are:\n%s", &list)
	}
	if got, err := os.ReadFile(filepath.Join(dir, "p.go")); err != nil || string(got) != wantCopy {
		t.Errorf("the copy is (%v):\n%s", err, got)
	}
}
