package client_test

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestClientAndRecipesImportNoServerPackageAndNoActorLibrary(t *testing.T) {
	t.Parallel()
	const module = "github.com/troupekeeper/troupe/"
	const format = "{{if not .Standard}}{{.ImportPath}}{{end}}"
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", format, ".", "./recipes").Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	packages := strings.Fields(string(out))
	if !slices.Contains(packages, module+"server/client/recipes") {
		t.Fatalf("go list printed %q", out)
	}
	// Package sasl only declares the interface of Options.SASL.
	exact := []string{module + "server/client", module + "server/client/recipes", module + "actors/security/sasl"}
	prefixes := []string{module + "messages", "github.com/vmihailenco/", "github.com/dustin/go-humanize", "golang.org/x/"}
	for _, p := range packages {
		if !slices.Contains(exact, p) && !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(p, prefix) }) {
			t.Errorf("importing the client pulls in %s", p)
		}
	}
}
