package main

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// checkedOutput wraps standard output and remembers the first write error, so that the command can fail when it ends. This is needed
// because much output, such as help, is printed by code that ignores write errors.
type checkedOutput struct {
	*os.File
	failed error
}

// Write implements io.Writer.
func (o *checkedOutput) Write(p []byte) (int, error) {
	n, err := o.File.Write(p)
	if err != nil && o.failed == nil {
		o.failed = err
	}
	return n, err
}

// WriteString implements io.StringWriter.
func (o *checkedOutput) WriteString(s string) (int, error) { return o.Write([]byte(s)) }

// orFailed returns err if it is not nil, and otherwise the first write error. A closed pipe is not an error, because readers such as
// head(1) stop early.
func (o *checkedOutput) orFailed(err error) error {
	if err != nil || o.failed == nil || errors.Is(o.failed, syscall.EPIPE) {
		return err
	}
	return fmt.Errorf("failed to write the output: %w", o.failed)
}
