// Released checks that programs written against the baseline commit still compile. It reads the changes that apidiff found since that
// commit, omits those that cannot break such a program, prints the rest, and exits with 1 if there are any. The comparison with the last
// release covers the whole module and does not use this program; see .ci/steps/released.
//
// apidiff takes a type that has moved to another package for a different one, even if its old name is an alias of it, and
// then looks no deeper. So a type is the same here if an alias says so, and the tests of this package are the second half:
// they use each released name with its type, field by field and method by method.
package main
