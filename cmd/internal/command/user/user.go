package user

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/messages/textfile"
	stored "github.com/troupekeeper/troupe/server/feature/users"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/connect"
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
		newChange("add", "Add a user, or give it a private subtree", "added"), newChange("passwd", "Change a user's password or role", "changed"),
		newChange("remove", "Remove a user and close its connections", "removed"), newList(),
	)
	return c
}

func newList() *cobra.Command {
	c := &cobra.Command{Use: "list", Short: "List the users and their subtrees", Example: "  troupe user list --json", Args: cobra.NoArgs}
	f := operate.Add(c, false)
	c.RunE = func(cmd *cobra.Command, _ []string) error {
		report, err := request(cmd, f, stored.List, adminport.None{})
		if err != nil {
			return err
		}
		var table bytes.Buffer
		w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
		fmt.Fprint(w, "NAME\tROLE\tPASSWORDS")
		if len(report.Subtrees) > 0 {
			fmt.Fprint(w, "\tSUBTREES")
		}
		if len(report.Quotas) > 0 {
			fmt.Fprint(w, "\tQUOTAS")
		}
		for _, u := range report.Users {
			fmt.Fprintf(w, "\n%s\t%s\t%d", u.Name, u.Role, u.Passwords)
			if len(report.Subtrees) > 0 {
				fmt.Fprint(w, "\t", cmp.Or(strings.Join(describeSubtrees(&report, u.Name), ", "), "-"))
			}
			if len(report.Quotas) > 0 {
				fmt.Fprint(w, "\t", cmp.Or(strings.Join(quotasOf(&report, u.Name), ", "), "-"))
			}
		}
		return errors.Join(w.Flush(), printReport(cmd, f, &report, func(w io.Writer) { fmt.Fprintln(w, table.String()) }))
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
		set.BoolVar(&change.Force, "force", false, "allow invalidating a password that clients use, or demoting the last admin")
	}
	if action == "remove" {
		set.BoolVar(&change.Force, "force", false, "allow removing the last admin")
	}
	f := operate.Add(c, true)
	subtrees := addSubtreeFlags(c, f, action)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		change.Name = args[0]
		if err := cmp.Or(check(cmd, &change), subtrees.parse(change)); err != nil {
			return cmdline.UsageError{Err: err}
		}
		if len(subtrees.paths()) > 0 {
			return subtrees.run(stdin)
		}
		if err := addPassword(cmd, &change, stdin); err != nil {
			return err
		}
		report, err := request(cmd, f, stored.Apply, change)
		if err != nil {
			return err
		}
		return printReport(cmd, f, &report, func(w io.Writer) { fmt.Fprintln(w, done, "the user", change.Name) })
	}
	return c
}

func printReport(cmd *cobra.Command, f *operate.Flags, report *users.Report, s func(io.Writer)) error {
	for _, warning := range report.Warnings {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", text.Printable(warning))
	}
	return f.Print(cmd, report, s)
}

func check(cmd *cobra.Command, change *users.Change) error {
	err := users.CheckName(change.Name)
	if err == nil && cmd.Flags().Changed("role") {
		err = change.Role.Check()
	}
	if err == nil && change.KeepOld && change.DropOld {
		err = errors.New("--keep-old cannot be combined with --drop-old")
	}
	return err
}

// addPassword adds the new password to a change, if the flags call for one.
func addPassword(cmd *cobra.Command, change *users.Change, stdin bool) error {
	keepsPassword := change.Action == "passwd" && !stdin && !change.KeepOld && (change.DropOld || change.Role != "")
	if change.Action == "remove" || keepsPassword {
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
		return cmdline.UsageError{Err: err}
	}
	return nil
}

func readPassword(cmd *cobra.Command, name string, stdin bool) (string, error) {
	if stdin {
		s, err := io.ReadAll(textfile.NewReader(io.LimitReader(cmd.InOrStdin(), maxInput)))
		return textfile.TrimSecret(s), err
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

func request[Q any](cmd *cobra.Command, f *operate.Flags, route adminport.Endpoint[Q, users.Report], q Q) (report users.Report, err error) {
	ctx, stop := operate.Context(cmd)
	defer stop()
	port, err := f.Port(ctx, cmd)
	if err != nil {
		return report, err
	}
	report, err = port.Call(ctx, route, q)
	if e := (*adminport.Error)(nil); errors.As(err, &e) && e.Status == http.StatusNotFound {
		return report, fmt.Errorf("%s does not support stored users: it has a custom sasl scheme, or is not Troupe", port)
	}
	return report, err
}
