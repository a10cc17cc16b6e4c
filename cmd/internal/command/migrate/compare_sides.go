package migrate

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

// bothSides holds the connection flags for the two services. Each flag has three forms: unprefixed for both sides, and with the prefix
// a- or b- for one side.
type bothSides struct {
	given map[string]*repeated
	hosts []string // arguments without a port, which the user may have meant as context names
}

// prefixes are the name prefixes of the flags that apply to only one side.
var prefixes = [2]string{"a-", "b-"}

// repeated is a flag value that records every string it was set to.
type repeated struct {
	pflag.Value
	texts []string
}

// Set implements pflag.Value.
func (r *repeated) Set(text string) error {
	r.texts = append(r.texts, text)
	return r.Value.Set(text)
}

func addBothSides(cmd *cobra.Command) *bothSides {
	s := &bothSides{given: map[string]*repeated{}}
	for _, prefix := range []string{"", prefixes[0], prefixes[1]} {
		own := pflag.NewFlagSet("", pflag.ContinueOnError)
		connect.Add(own, nil)
		own.VisitAll(func(f *pflag.Flag) {
			if f.Name == contextFlag {
				return // the arguments A and B select contexts, so --context is not needed
			}
			value := &repeated{Value: f.Value}
			f.Name, f.Value, f.Hidden = prefix+f.Name, value, prefix != ""
			s.given[f.Name] = value
			cmd.Flags().AddFlag(f)
		})
	}
	cmd.ValidArgsFunction = connect.Add(pflag.NewFlagSet("", pflag.ContinueOnError), nil).CompleteProfile
	return s
}

// maybeProfile extends a connection error to explain that an argument was treated as a host because no context has that name.
func (s *bothSides) maybeProfile(err error) error {
	if len(s.hosts) == 0 {
		return err
	}
	return fmt.Errorf("%w; there is also no context named %s", err, strings.Join(s.hosts, " or "))
}

const (
	contextFlag = "context"
	serverFlag  = "server"
)

// options returns the client options for one side. The name argument is a connection string or a context name, with or without @.
func (s *bothSides) options(cmd *cobra.Command, side int, name string) (o client.Options, err error) {
	letter := strings.ToUpper(prefixes[side][:1])
	wrong := func(err error) (client.Options, error) {
		if errors.Is(err, connect.ErrInterrupted) {
			return o, operate.Interrupted
		}
		return o, cmdline.Usagef("compare: %s: %w", letter, err)
	}
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	servers := set.String(serverFlag, "", "")
	access := connect.Add(set, nil)
	access.Named, access.Getenv = true, envFor(letter)
	if ask := connect.AskAtTerminal(); ask != nil {
		access.Ask = func(question string) (string, error) { return ask(letter + ": " + question) }
	}
	file, err := access.File()
	if err != nil {
		return wrong(err)
	}
	target := serverFlag
	name, marked := strings.CutPrefix(name, "@")
	if _, err := file.Find(name); err == nil || marked {
		target = contextFlag
	} else if !strings.ContainsAny(name, ":,/") {
		s.hosts = append(s.hosts, name)
	}
	if err := set.Set(target, name); err != nil {
		return wrong(err)
	}
	set.VisitAll(func(f *pflag.Flag) {
		given := s.given[prefixes[side]+f.Name]
		if given == nil || given.texts == nil {
			given = s.given[f.Name]
		}
		if given != nil {
			for _, text := range given.texts {
				err = errors.Join(err, set.Set(f.Name, text))
			}
		}
	})
	if err != nil {
		return wrong(err)
	}
	to, err := access.Connection()
	if err != nil {
		return wrong(err)
	}
	for _, note := range to.Notes {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s: %s\n", letter, note)
	}
	if *servers == "" {
		return wrong(fmt.Errorf("context %s does not specify a server", name))
	}
	o.Auth, o.TLS, o.SASL = to.Auth, to.TLS, to.SASL
	if o.Servers, o.Chroot, err = client.ParseServers(*servers); err != nil {
		return wrong(err)
	}
	return o, nil
}

// envFor returns the environment lookup for one side, in which TROUPE_A_AUTH overrides TROUPE_AUTH. A context selected by an unprefixed
// variable is ignored, because its credentials would otherwise be sent to both services.
func envFor(letter string) func(name string) string {
	return func(name string) string {
		rest, ours := strings.CutPrefix(name, "TROUPE_")
		if !ours {
			return os.Getenv(name)
		}
		if text := os.Getenv("TROUPE_" + letter + "_" + rest); text != "" || rest == "PROFILE" || rest == "CONTEXT" {
			return text
		}
		return os.Getenv(name)
	}
}
