// Package tests tests custom stages in the servers of package stagetest, and runs the examples of package custom. If the tests of that
// package imported stagetest, Go would compile the pipeline and the cluster a second time.
package tests
