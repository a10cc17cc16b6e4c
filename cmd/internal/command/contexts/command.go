package contexts

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/shell/terminal"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
)

const long = `A context is a named set of connection settings for an ensemble. "troupe cli @prod", or --context prod with any
command, uses the context named prod. "troupe context use prod" makes prod the current context, which commands use
unless a flag, $TROUPE_CONTEXT or $TROUPE_SERVER selects another ensemble.

Contexts are stored as profiles in $XDG_CONFIG_HOME/troupe/profiles, by default ~/.config/troupe/profiles. "troupe context
edit" opens that file. Keep passwords there or in a separate file, not on the command line.

In a protected context, you must type the context's name before a command deletes nodes or changes many nodes. Scripts pass
--confirm NAME instead.`

const example = `  troupe context add prod --server zk1:2281,zk2:2281,zk3:2281 --tls-trust-store ca.pem --sasl-user ann --protected
  troupe context add test --server localhost:2181 --color green
  troupe context use test
  troupe context
  troupe context use --none`

// New returns the `troupe context` command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "context", Short: "List, select and edit named connection settings", Long: long, Example: example, Args: cobra.NoArgs,
	}
	list := listCommand()
	c.Flags().AddFlagSet(list.Flags())
	c.RunE = list.RunE
	c.AddCommand(list, useCommand(), setCommand(), showCommand(), removeCommand(), editCommand())
	return c
}

// access returns connection flags that are used only to read and change contexts, not to connect.
func access() *connect.Flags { return connect.Add(pflag.NewFlagSet("", pflag.ContinueOnError), nil) }

// row is one entry of the context list.
type row struct {
	Name      string `json:"name"`
	Current   bool   `json:"current"`
	Server    string `json:"server"`
	Protected bool   `json:"protected"`
	ReadOnly  bool   `json:"readonly"`
	Color     string `json:"color,omitempty"`
}

func listCommand() *cobra.Command {
	var asJSON bool
	c := &cobra.Command{Use: "list", Short: "List the contexts; * marks the current one", Args: cobra.NoArgs}
	c.Flags().BoolVar(&asJSON, "json", false, "print a JSON list")
	c.RunE = func(c *cobra.Command, _ []string) error {
		f := access()
		rows, err := contexts(f)
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		if asJSON {
			e := json.NewEncoder(c.OutOrStdout())
			e.SetEscapeHTML(false)
			return e.Encode(rows)
		}
		if len(rows) == 0 {
			fmt.Fprintln(c.ErrOrStderr(), "There are no contexts yet. Create one with: troupe context add NAME --server HOST:PORT")
		}
		for _, name := range []string{"TROUPE_CONTEXT", "TROUPE_PROFILE", "TROUPE_SERVER"} {
			if os.Getenv(name) != "" {
				fmt.Fprintf(c.ErrOrStderr(), "$%s is set and overrides the current context\n", name)
				break
			}
		}
		return table(c.OutOrStdout(), rows)
	}
	return c
}

func contexts(f *connect.Flags) ([]row, error) {
	file, err := f.File()
	if err != nil {
		return nil, err
	}
	current, err := f.Current()
	if err != nil {
		return nil, err
	}
	rows := []row{}
	for _, p := range file.Profiles {
		of, err := f.Context(file, p.Name)
		if err != nil {
			return nil, err
		}
		r := row{Name: p.Name, Current: p.Name == current, Protected: of.Protected, ReadOnly: of.ReadOnly, Color: of.Color}
		for _, s := range p.Settings {
			if s.Key == "server" {
				r.Server = s.Value
			}
		}
		rows = append(rows, r)
	}
	return rows, nil
}

func table(out io.Writer, rows []row) error {
	var s strings.Builder
	w := tabwriter.NewWriter(&s, 0, 0, 2, ' ', 0)
	for _, r := range rows {
		mark, about := " ", []string{}
		if r.Current {
			mark = "*"
		}
		if r.Protected {
			about = append(about, "protected")
		}
		if r.ReadOnly {
			about = append(about, "readonly")
		}
		fmt.Fprintf(w, "%s %s\t%s\t%s\n", mark, text.Printable(r.Name), text.Printable(r.Server), strings.Join(about, ", "))
	}
	_ = w.Flush() // writing to a strings.Builder cannot fail
	for line := range strings.Lines(s.String()) {
		if _, err := fmt.Fprintln(out, strings.TrimRight(line, " \n")); err != nil {
			return err
		}
	}
	return nil
}

// withNameCompletion adds shell completion of existing context names to a command that takes one name.
func withNameCompletion(c *cobra.Command) *cobra.Command {
	c.ValidArgsFunction = func(c *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return access().CompleteProfile(c, args, prefix)
	}
	return c
}

func useCommand() *cobra.Command {
	var none bool
	c := &cobra.Command{Use: "use NAME", Short: "Set the current context", Args: cobra.MaximumNArgs(1)}
	c.Flags().BoolVar(&none, "none", false, "unset the current context")
	c.RunE = func(c *cobra.Command, args []string) error {
		name := strings.Join(args, "")
		if none == (name != "") {
			return cmdline.Usagef("context use: expected the name of a context, or --none")
		}
		if err := access().Use(name); err != nil {
			return cmdline.UsageError{Err: err}
		}
		if none {
			fmt.Fprintln(c.ErrOrStderr(), "The current context is now unset.")
			return nil
		}
		fmt.Fprintf(c.ErrOrStderr(), "The current context is now %s.\n", text.Printable(name))
		return nil
	}
	return withNameCompletion(c)
}

func setCommand() *cobra.Command {
	var unset []string
	c := &cobra.Command{
		Use: "set NAME", Aliases: []string{"add"}, Short: "Create a context or change its settings", Args: cobra.ExactArgs(1),
		Example: "  troupe context set prod --admin https://zk1:8080 --protected\n  troupe context set prod --unset color",
	}
	f := connect.AddSettings(c.Flags())
	c.Flags().StringArrayVar(&unset, "unset", nil, "remove the setting `KEY`")
	c.RunE = func(c *cobra.Command, args []string) error {
		notes, err := f.Save(args[0], unset)
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		for _, note := range notes {
			fmt.Fprintln(c.ErrOrStderr(), "warning:", note)
		}
		return nil
	}
	return withNameCompletion(c)
}

func showCommand() *cobra.Command {
	c := &cobra.Command{Use: "show [NAME]", Short: "Print the settings of a context, without passwords", Args: cobra.MaximumNArgs(1)}
	c.RunE = func(c *cobra.Command, args []string) error {
		f := access()
		name, err := f.Current()
		if len(args) > 0 {
			name, err = args[0], nil
		}
		if err == nil && name == "" {
			err = errors.New("context show: there is no current context; specify a name")
		}
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		file, err := f.File()
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		p, err := file.Find(name)
		if err != nil {
			return cmdline.UsageError{Err: err}
		}
		for _, s := range p.Settings {
			fmt.Fprintf(c.OutOrStdout(), "%s = %s\n", s.Key, text.Printable(connect.Shown(s)))
		}
		return nil
	}
	return withNameCompletion(c)
}

func removeCommand() *cobra.Command {
	c := &cobra.Command{Use: "remove NAME", Short: "Remove a context; the ensemble is not affected", Args: cobra.ExactArgs(1)}
	c.RunE = func(_ *cobra.Command, args []string) error {
		if err := access().Remove(args[0]); err != nil {
			return cmdline.UsageError{Err: err}
		}
		return nil
	}
	return withNameCompletion(c)
}

func editCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "edit", Short: "Edit the contexts file in $VISUAL or $EDITOR, and save it if it is valid", Args: cobra.NoArgs,
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		f := access()
		return f.Change(func(t *connect.ProfileText) error {
			draft, err := os.CreateTemp("", "troupe-contexts-*") // readable only by its owner
			if err != nil {
				return err
			}
			_, err = draft.Write(t.Bytes())
			if err = errors.Join(err, draft.Close()); err == nil {
				err = terminal.RunEditor(draft.Name())
			}
			if err != nil {
				os.Remove(draft.Name())
				return fmt.Errorf("nothing was saved: %w", err)
			}
			text, err := limited.ReadText(draft.Name(), limited.Text)
			if err != nil {
				return err
			}
			*t = *connect.ParseProfileText(text)
			if err := f.Check(t); err != nil {
				return fmt.Errorf("nothing was saved; your edits are in %s: %w", draft.Name(), err)
			}
			return os.Remove(draft.Name())
		})
	}
	return c
}
