package user

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/actors/security/users"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages/text"
	stored "github.com/troupekeeper/troupe/server/feature/users"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

// subtreeCommand is `troupe user add` or `troupe user remove` with --subtree or --share.
type subtreeCommand struct {
	cmd      *cobra.Command
	flags    *operate.Flags
	change   users.SubtreeChange
	maxBytes string
	port     *adminport.Port
}

func addSubtreeFlags(cmd *cobra.Command, f *operate.Flags, action string) *subtreeCommand {
	s, set := &subtreeCommand{cmd: cmd, flags: f}, cmd.Flags()
	switch action {
	case "add":
		cmd.Long = "Adds a user. With --subtree, it also creates that node for the user, and prints what an application needs to connect.\n" +
			"Nodes that are created there with an open ACL become private. The user and the subtree may exist already, and\n" +
			"the command can be repeated, for example to change the quota. See `troupe help applications`."
		cmd.Example += "\n  troupe user add kafka --subtree /kafka --max-nodes 100000 --password-stdin <kafka.password"
		set.StringArrayVar(&s.change.Paths, "subtree", nil, "give the user the private subtree at `PATH`; repeatable")
		set.Int64Var(&s.change.MaxNodes, "max-nodes", 0, "limit each subtree to this `number` of nodes, including its root")
		set.StringVar(&s.maxBytes, "max-bytes", "", "limit the values in each subtree to this total `size`, such as 100MiB")
		s.change.Sealed = set.Bool("sealed", false, "let only admins open nodes in each subtree")
		set.StringArrayVar(&s.change.Share, "share", nil, "let the user read and change the subtree at `PATH`; repeatable")
		set.StringArrayVar(&s.change.ShareRead, "share-read", nil, "let the user read the subtree at `PATH`; repeatable")
	case "remove":
		set.StringArrayVar(&s.change.Share, "share", nil, "only undo --share or --share-read for `PATH`; repeatable")
		set.StringArrayVar(&s.change.Paths, "subtree", nil, "only release the subtree at `PATH` and remove its quota; the user, the nodes and "+
			"their ACLs remain; repeatable")
	}
	return s
}

// parse validates the flags, whether or not they name a subtree.
func (s *subtreeCommand) parse(change users.Change) error {
	s.change.Change = change
	if !s.cmd.Flags().Changed("sealed") {
		s.change.Sealed = nil
	}
	hasNodes, hasBytes := s.cmd.Flags().Changed("max-nodes"), s.cmd.Flags().Changed("max-bytes")
	switch {
	case (hasNodes || hasBytes || s.change.Sealed != nil) && len(s.change.Paths) == 0:
		return errors.New("--sealed, --max-nodes and --max-bytes require --subtree")
	case hasNodes && s.change.MaxNodes <= 0:
		return errors.New("--max-nodes must be greater than zero; `troupe cli delquota` removes a limit")
	case hasBytes:
		size, err := text.ParseSize(s.maxBytes, math.Floor)
		if size == 0 {
			return fmt.Errorf("invalid --max-bytes %q: %w", s.maxBytes, cmp.Or(err, errors.New("use a size greater than zero, such as 100MiB")))
		}
		s.change.MaxBytes = size
	}
	return s.change.Check()
}

func (s *subtreeCommand) paths() []string {
	return slices.Concat(s.change.Paths, s.change.Share, s.change.ShareRead)
}

func (s *subtreeCommand) run(stdin bool) error {
	if s.change.Action == "remove" {
		result, err := s.send(false)
		if err != nil {
			return err
		}
		return printReport(s.cmd, s.flags, result.Report, func(w io.Writer) {
			if len(s.change.Paths) > 0 {
				fmt.Fprintf(w, "released %s; no user or node was deleted, and the ACLs are unchanged\n", strings.Join(s.change.Paths, ", "))
			}
			for _, path := range s.change.Share {
				fmt.Fprintf(w, "%s is no longer shared with %s\n", path, s.change.Name)
			}
		})
	}
	s.change.Adopt = s.flags.Yes
	plan, err := s.send(true)
	if err == nil && len(plan.Existing) > 0 {
		s.change.Adopt = true
		err = s.flags.Confirm(s.cmd, fmt.Sprintf("Give the existing nodes in %s to %s? Clients that do not log in as %[2]s lose access to "+
			"the nodes that are open or belong to the previous owner.", strings.Join(plan.Existing, ", "), s.change.Name))
	}
	if err == nil && (plan.NewUser || stdin) {
		err = addPassword(s.cmd, &s.change.Change, stdin)
	}
	if err != nil {
		return err
	}
	result, err := s.send(false)
	if err != nil {
		return err
	}
	return printReport(s.cmd, s.flags, result.Report, func(w io.Writer) { s.describe(w, &result) })
}

// send executes or only checks the change, prints the progress, and returns the last line of the response.
func (s *subtreeCommand) send(dryRun bool) (line users.SubtreeProgress, err error) {
	ctx, stop := operate.Context(s.cmd)
	defer stop()
	if s.port == nil {
		if s.port, err = s.flags.Port(ctx, s.cmd); err != nil {
			return line, err
		}
	}
	lines, err := s.port.Stream(ctx, stored.ApplySubtrees, stored.SubtreeRequest{SubtreeChange: s.change, DryRun: dryRun}, nil)
	if err == nil {
		defer lines.Close()
		line, err = s.follow(lines)
	}
	if err != nil && ctx.Err() != nil {
		fmt.Fprintln(s.cmd.ErrOrStderr(), "interrupted; repeat the command to finish the change")
		return line, operate.Interrupted
	}
	return line, err
}

func (s *subtreeCommand) follow(lines *adminport.Lines[users.SubtreeProgress]) (users.SubtreeProgress, error) {
	for {
		line, err := lines.Next()
		switch {
		case err != nil:
			return line, fmt.Errorf("the response of %s is incomplete: %w; repeat the command to finish the change", s.port, err)
		case line.Error != "":
			return line, errors.New(line.Error)
		case line.Report != nil:
			return line, nil
		}
		fmt.Fprintf(s.cmd.ErrOrStderr(), "checked %d nodes, and made %d private\n", line.Checked, line.Closed)
	}
}

// describe prints the result of a successful add, with what the application needs.
func (s *subtreeCommand) describe(w io.Writer, result *users.SubtreeProgress) {
	c, set := &s.change, s.cmd.Flags()
	if result.NewUser {
		fmt.Fprintln(w, "added the user", c.Name)
	}
	limits := ""
	if c.MaxNodes > 0 {
		limits += fmt.Sprintf(", at most %d nodes", c.MaxNodes)
	}
	if c.MaxBytes > 0 {
		limits += fmt.Sprintf(", at most %d bytes", c.MaxBytes)
	}
	for _, path := range c.Paths {
		fmt.Fprintf(w, "%s belongs to %s%s\n", path, c.Name, limits)
	}
	for _, path := range slices.Concat(c.Share, c.ShareRead) {
		fmt.Fprintln(w, path, "is shared with", c.Name)
	}
	if result.Closed > 0 {
		fmt.Fprintln(w, "existing nodes that are now private:", result.Closed)
	}
	servers, _, _ := strings.Cut(s.flags.Servers, "/")
	if s.flags.Admin != "" && !set.Changed("server") {
		servers = "the client addresses that troupe status lists"
	}
	fmt.Fprintf(w, "\nThe application needs:\n  address  %s\n", servers)
	if !s.flags.UsesTLS() {
		fmt.Fprintf(w, "  login    %s and its password, by SASL DIGEST-MD5\n", c.Name)
	} else {
		fmt.Fprintf(w, "  login    %s and its password, by SASL DIGEST-MD5 or addauth digest\n", c.Name)
		fmt.Fprintf(w, "  TLS      with %s\n", s.trustedCA())
	}
	fmt.Fprintln(w, "For the settings of Kafka, Dubbo and others, run: troupe help applications")
}

func (s *subtreeCommand) trustedCA() string {
	if file := cmp.Or(s.cmd.Flag("tls-trust-store").Value.String(), os.Getenv("TROUPE_TLS_TRUST_STORE")); file != "" {
		return "the CA in " + file
	}
	return "the CA that this command has used"
}

// quotasOf describes the hard limits of a user's subtrees.
func quotasOf(report *users.Report, name string) (texts []string) {
	for _, q := range report.Quotas {
		if report.Subtrees[q.Path].User == name {
			texts = append(texts, fmt.Sprintf("%d/%d %s in %s", q.Used, q.Limit, q.Unit, q.Path))
		}
	}
	return texts
}

// describeSubtrees lists the subtrees that a user owns or shares, in ascending order.
func describeSubtrees(report *users.Report, name string) (paths []string) {
	for path, subtree := range report.Subtrees {
		switch perms := subtree.Perms(name); {
		case subtree.User == name && subtree.Sealed:
			paths = append(paths, path+" (sealed)")
		case subtree.User == name:
			paths = append(paths, path)
		case perms != 0:
			paths = append(paths, fmt.Sprintf("%s (shared: %v)", path, perms))
		}
	}
	slices.Sort(paths)
	return paths
}
