package usercmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/troupe/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/connect"
	"github.com/troupekeeper/troupe/server/connect/adminport"
)

// maxInput is more than the longest valid password, so that a longer one is rejected instead of truncated.
const maxInput = 4 << 10

// New returns the user command.
func New() *cobra.Command {
	c := &cobra.Command{
		Use: "user", Short: "Add, change, remove and list the users that an ensemble stores",
		Long: "Manages the users that the ensemble stores. They can log in as SASL clients, to operator commands and to the console,\n" +
			"on all members and without a restart. The commands require the admin role. See `troupe help users`.",
		Example: "  troupe user add ann --role operator\n  troupe user passwd app --keep-old --password-stdin <new-password\n  troupe user list",
	}
	c.AddCommand(
		newChange("add", "Add a user", "added"), newChange("passwd", "Change a user's password or role", "changed"),
		newChange("remove", "Remove a user and close its connections", "removed"), newList(),
	)
	return c
}

func usage(err error) error { return operate.UsageError{Err: err} }

func newList() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the stored users", Example: "  troupe user list --json", Args: cobra.NoArgs}
	f := operate.Add(c, false)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		report, err := request(cmd, f, http.MethodGet, nil)
		if err != nil {
			return err
		}
		var table bytes.Buffer
		w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
		fmt.Fprintln(w, "NAME\tROLE\tPASSWORDS")
		for _, u := range report.Users {
			fmt.Fprintf(w, "%s\t%s\t%d\n", u.Name, u.Role, u.Passwords)
		}
		return errors.Join(w.Flush(), f.Print(cmd, report, func(w io.Writer) { fmt.Fprint(w, table.String()) }))
	}
	return c
}

func newChange(action, short, done string) *cobra.Command {
	c := &cobra.Command{Use: action + " <name>", Short: short, Example: "  troupe user " + action + " ann", Args: cobra.ExactArgs(1)}
	change, stdin, set := users.Change{Action: action}, false, c.Flags()
	if action != "remove" {
		set.StringVar((*string)(&change.Role), "role", "", "role for operator commands and the console: none, viewer, operator or admin")
		set.BoolVar(&stdin, "password-stdin", false, "read the new password from standard input instead of prompting for it")
	}
	if action == "passwd" {
		set.BoolVar(&change.KeepOld, "keep-old", false, "keep the current password valid as well, until --drop-old")
		set.BoolVar(&change.DropOld, "drop-old", false, "end a rotation: make the password that --keep-old has kept invalid")
	}
	if action != "add" {
		set.BoolVar(&change.Force, "force", false, "allow removing or demoting the last admin")
	}
	f := operate.Add(c, true)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		change.Name = args[0]
		if err := complete(cmd, &change, stdin); err != nil {
			return err
		}
		body, err := json.Marshal(change) //nolint:gosec // the password is a hash
		if err != nil {
			return err
		}
		report, err := request(cmd, f, http.MethodPost, bytes.NewReader(body))
		if err != nil {
			return err
		}
		for _, warning := range report.Warnings {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", warning)
		}
		return f.Print(cmd, report, func(w io.Writer) { fmt.Fprintln(w, done, "the user", change.Name) })
	}
	return c
}

// complete validates a change and adds the new password, if the flags call for one.
func complete(cmd *cobra.Command, change *users.Change, stdin bool) error {
	err := users.CheckName(change.Name)
	if err == nil && cmd.Flags().Changed("role") {
		err = change.Role.Check()
	}
	switch {
	case err != nil:
		return usage(err)
	case change.KeepOld && change.DropOld:
		return usage(errors.New("--keep-old cannot be combined with --drop-old"))
	case change.Action == "remove", change.Action == "passwd" && !stdin && !change.KeepOld && (change.DropOld || change.Role != ""):
		return nil
	}
	password, err := readPassword(cmd, change.Name, stdin)
	if errors.Is(err, connect.ErrInterrupted) {
		return operate.Interrupted
	}
	if err == nil {
		change.Password, err = users.NewPassword(change.Name, password)
	}
	if err != nil {
		return usage(err)
	}
	return nil
}

func readPassword(cmd *cobra.Command, name string, stdin bool) (string, error) {
	if stdin {
		text, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), maxInput))
		return messages.DecodeSecret(text), err
	}
	prompt := connect.AskAtTerminal()
	if prompt == nil {
		return "", errors.New("a password is required, but standard input is not a terminal: pass --password-stdin")
	}
	first, err := prompt("New password of " + name + ": ")
	if err != nil {
		return "", err
	}
	second, err := prompt("Repeat the password: ")
	if err == nil && first != second {
		err = errors.New("the passwords differ; nothing was changed")
	}
	return first, err
}

func request(cmd *cobra.Command, f *operate.Flags, method string, body io.Reader) (report users.Report, err error) {
	ctx, stop := operate.Context(cmd)
	defer stop()
	port, err := f.Port(ctx, cmd)
	if err != nil {
		return report, err
	}
	response, err := port.Do(ctx, method, "/users", nil, body)
	if e := (*adminport.Error)(nil); errors.As(err, &e) && e.Status == http.StatusNotFound {
		return report, fmt.Errorf("%s does not support stored users: it runs release 0.1, or has a custom sasl scheme", port)
	}
	if err != nil {
		return report, err
	}
	defer response.Body.Close()
	return report, json.NewDecoder(response.Body).Decode(&report)
}
