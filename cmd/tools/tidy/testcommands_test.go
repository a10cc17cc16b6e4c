package main

func testCommandCases() (cases []ruleCase) {
	for arguments, runsTest := range map[string]bool{
		"./...":                                   true,
		"./server":                                true,
		"./server/... -run 'Gone|Plain/row'":      true,
		"./server -run Gone":                      false,
		"./server -run=Main":                      false,
		"./server ./bench":                        false,
		"./bench/...":                             false,
		"-tags full ./server ./bench":             true,
		"-C bench .":                              false,
		"./PACKAGE -rewrite":                      false,
		"-tags full ./PACKAGE -fuzz TARGET":       true,
		"./server -run '^$' -bench Reads":         true,
		"./server -run Reads":                     false,
		"./server -bench Plain":                   false,
		"./server -fuzz Plain":                    false,
		"./server -run Guarded -long":             false,
		"./server -run Guarded -binary FILE":      false,
		"./server -run Guarded -long -binary=bin": true,
	} {
		c := ruleCase{rule: "test-command", name: arguments, tree: map[string]string{
			"Makefile":             "\tgo test " + arguments + " # ./gone\n",
			"README.md":            "Run `go test " + arguments + "` in ./gone.\n",
			"server/doc.go":        `package server; const remedy = "run go test ` + arguments + `\n"`,
			"bench/tagged_test.go": src("//go:build full && unix", "", "package bench", "func TestTagged(t *testing.T) {}"),
			"server/plain_test.go": src("package server", `var long = flag.Bool("long", false, "")`, `var bin = flag.String("binary", "", "")`,
				"func TestMain(m *testing.M) {}", "func TestPlain(t *testing.T) {}", "func BenchmarkReads(b *testing.B) {}",
				`func TestGuarded(t *testing.T) { if !*long || *bin == "" { t.Skip() } }`),
		}}
		if !runsTest {
			c.want = []string{"Makefile:1", "README.md:1", "server/doc.go:1"}
		}
		cases = append(cases, c)
	}
	return cases
}
