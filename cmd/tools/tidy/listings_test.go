package main

var exampleFile = src("package client_test", "",
	"func ExampleLock() {", "\tlock()   // waits", "\tunlock() // returns immediately", "", "\tstop()", "\t// Output:", "}", "",
	"func ExampleCompiled() {", "\tnever()", "}", "",
	"func TestKit(t *testing.T) {", "\trecipes.Test(t)", "}")

// fenced returns a Go listing.
func fenced(lines ...string) string { return "```go\n" + src(lines...) + "```\n" }

var listingCases = []ruleCase{
	{"listing", "lines of an example or a test, with other spacing", map[string]string{
		"server/client/recipes/example_lock_test.go": exampleFile,
		"cmd/troupe/manual/go-locks.md":              fenced("lock() // waits", "unlock() // returns immediately", "stop()") + "```sh\nls\n```\n",
		"cmd/troupe/manual/custom-actors.md":         fenced("unrelated()"),
		"README.md":                                  fenced("recipes.Test(t)"),
	}, nil},
	{"listing", "a changed line, an omitted line, part of a line", map[string]string{
		"server/client/example_test.go": exampleFile,
		"cmd/troupe/manual/go-locks.md": fenced("lock() // blocks") + fenced("lock() // waits", "stop()") + fenced("top()"),
	}, []string{"cmd/troupe/manual/go-locks.md:1", "cmd/troupe/manual/go-locks.md:4", "cmd/troupe/manual/go-locks.md:8"}},
	{"listing", "an example that is only compiled", map[string]string{
		"server/client/example_test.go":  exampleFile,
		"cmd/troupe/manual/go-client.md": fenced("never()"),
	}, []string{"cmd/troupe/manual/go-client.md:1"}},
	{"listing", "recipes in another document, and code outside the example files", map[string]string{
		"server/client/lock_test.go": exampleFile,
		"README.md":                  fenced("recipes.Test(t)"),
	}, []string{"README.md:1"}},
}
