// Released checks that programs written against the baseline commit still compile. It reads the changes that apidiff found since that
// commit, omits those that cannot break such a program, prints the rest, and exits with 1 if there are any. The comparison with the
// last release covers the whole module and does not use this program; see .ci/steps/released.
//
// apidiff treats a type that moved to another package as a different type, even if its old name is an alias, and does not compare its
// members. This program therefore treats aliased types as identical. The tests of this package check the members: they use each
// released name with its type, field by field and method by method.
package main
