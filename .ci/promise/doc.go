// Promise copies the tests of a release that use only the packages meant for users into another source tree, and prints a line
// "DIRECTORY TEST" for each. The CI step of the same name runs them.
//
//	promise RELEASE TARGET
//
// The unit of selection is a top-level declaration, because a file often mixes such tests with tests of internals. A selected test and all
// declarations that it reaches keep their text and their line numbers; the rest of the file becomes whitespace. Names are matched without
// type information, so an ambiguous name can exclude a test. The selection depends only on the release, never on the code under test.
package main
