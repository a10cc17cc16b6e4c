package admin_test

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/admin"
	"github.com/troupekeeper/troupe/server/admin/words"
	"github.com/troupekeeper/troupe/server/internal/access"
)

const routesFile = "testdata/routes.yaml"

type routeSection struct {
	Title, Intro string
	Commands     bool // the section lists the admin commands
	Routes       map[string]routeText
}

type routeText struct {
	Help       string
	Parameters map[string]string
}

// routesPage returns the body of http-api.md. It fails the test unless routesFile describes exactly the routes of the servers.
func routesPage(t *testing.T, servers []*admin.Server) string {
	served := map[string]admin.ServedRoute{}
	for _, a := range servers {
		maps.Copy(served, a.ServedRoutes())
	}
	var b strings.Builder
	for _, s := range readSections[routeSection](t, routesFile) {
		names := slices.Collect(maps.Keys(s.Routes))
		for name, r := range served {
			if s.Commands && r.Command != nil {
				names = append(names, name)
			}
		}
		byPath := func(name string) string { return name[strings.Index(name, " ")+1:] + " " + name }
		slices.SortFunc(names, func(a, b string) int { return strings.Compare(byPath(a), byPath(b)) })
		var rows [][]string
		for _, name := range slices.Compact(names) {
			r, ok := served[name]
			if delete(served, name); !ok {
				t.Errorf("%s describes %s, which is not served", routesFile, name)
			}
			rows = append(rows, routeRow(t, name, r, s.Routes[name]))
		}
		writeSection(&b, s.Title, s.Intro, []string{"Route", "Role", "Meaning"}, rows)
	}
	for name := range served {
		t.Errorf("describe %s in %s", name, routesFile)
	}
	checkRoutesInSource(t, b.String())
	return b.String()
}

func routeRow(t *testing.T, name string, r admin.ServedRoute, text routeText) []string {
	meaning, role := text.Help, r.Need.String()
	if r.Need == access.Nobody {
		role = "none"
	}
	if r.Command != nil {
		meaning = strings.TrimSpace(escapeMarkdown(r.Command.Help) + " " + meaning)
	}
	if meaning == "" {
		t.Errorf("%s has no description", name)
	}
	parameters := slices.Sorted(maps.Keys(text.Parameters))
	if r.Strict && !slices.Equal(parameters, slices.Sorted(slices.Values(r.Parameters))) {
		t.Errorf("%s has the parameters %v, but %s describes %v", name, r.Parameters, routesFile, parameters)
	}
	for i, p := range parameters {
		if text.Parameters[p] == "" {
			t.Errorf("the parameter %s of %s has no description", p, name)
		}
		parameters[i] = codeList(p) + ": " + text.Parameters[p]
	}
	add := func(label, value string) {
		if value != "" {
			meaning += " **" + label + ":** " + value + "."
		}
	}
	add("Parameters", strings.Join(parameters, "; "))
	if c := r.Command; c != nil {
		add("Aliases", codeList(c.Names[1:]...))
		add("Four-letter word", codeList(slices.DeleteFunc(words.Words(), func(w string) bool { return !slices.Contains(c.Names, w) })...))
	}
	return []string{codeList(name), role, meaning}
}

// checkRoutesInSource finds the routes of disabled features and other ports, and the parameters that only a handler knows.
func checkRoutesInSource(t *testing.T, page string) {
	patterns := append(inSource(t, `attern: +"([A-Z ]*/[^"]*)"`, ".."),
		inSource(t, `mux\.Handle\w*\("([^"]+)"`, "..", "../../cmd/internal/command")...)
	for _, pattern := range patterns {
		if !strings.Contains(page, strings.TrimSuffix(pattern, "{$}")+"` |") {
			t.Errorf("the route %s is missing from the reference: enable its feature in TestReference", pattern)
		}
	}
	parameters := slices.Concat(inSource(t, `\.(?:Get|Has|FormValue)\("([a-z_]+)"\)`, ".."), inSource(t, `\x60param:"([a-z_]+)"`, ".."))
	for _, name := range parameters {
		if !strings.Contains(page, codeList(name)+":") && !strings.Contains(page, "?"+name+"=") {
			t.Errorf("a handler reads the parameter %s: describe it in %s", name, routesFile)
		}
	}
}
