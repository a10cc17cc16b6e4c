//go:build linux

package procedures

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/server/servertest"
)

func TestRollFromServerLinesToJoin(t *testing.T) {
	if !*longFlag {
		t.Skip("starts processes: pass -long")
	}
	binary := *binaryFlag
	if binary == "" {
		binary = servertest.Binary(t)
	}
	e := servertest.New(t, servertest.Options{Voters: 3, Profile: servertest.Production, Program: servertest.TroupeAt(binary)})
	lines := "initLimit=10\nsyncLimit=5\n"
	generated := map[*servertest.Member]string{}
	for _, m := range e.Members {
		line, _, _ := strings.Cut(m.ServerLine(), ";")
		lines += line + "\n"
		m.Set(fmt.Sprint("myid=", m.ID))
		m.EditConfig(func(text string) string {
			generated[m] = text
			return text
		})
	}
	// install gives each member its generated file, in which the settings, if there are any, replace those for joining.
	install := func(settings string) {
		for m, text := range generated {
			if settings != "" {
				text = regexp.MustCompile(`(?m)^join(\.address)?=.*\n`).ReplaceAllString(text, "") + settings
			}
			m.EditConfig(func(string) string { return text })
		}
	}
	install(lines)
	e.StartAll()
	install("")
	if _, err := e.Run("roll", "--yes"); err == nil || !strings.Contains(err.Error(), "reconfigEnabled=true") {
		t.Fatalf("want a refusal with advice, got %v", err)
	}
	for _, settings := range []string{lines + "reconfigEnabled=true\n", ""} {
		e.AwaitServing()
		install(settings)
		if _, err := e.Run("roll", "--yes"); err != nil {
			t.Fatal(err)
		}
	}
	e.StopAll()
	e.StartAll()
}
