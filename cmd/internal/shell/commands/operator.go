package commands

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/troupekeeper/troupe/cmd/internal/command/history"
	"github.com/troupekeeper/troupe/cmd/internal/command/status"
	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/tool/adminport"
)

func statusCommand() *Command {
	return operator(status.New, &Command{
		Name: "status", Usage: "[member]", Most: 1, Trouble: 2,
		About:   `shows the health of the ensemble or of one member, as "troupe status" does`,
		Example: "status 2",
	})
}

func nodeHistoryCommand() *Command {
	return operator(history.New, &Command{
		Name: "history", Usage: "path [-diff zxid zxid]", Least: 1, Most: 3,
		About:   `lists a node's past values and who changed them, as "troupe history" does`,
		Example: "history /config/limits -since 2h",
	})
}

func undeleteCommand() *Command {
	return operator(history.NewUndelete, &Command{
		Name: "undelete", Usage: "[-dry-run] [-yes] [-force] [-as new-path] path", Least: 1, Most: 1,
		About:   `restores a deleted node and its descendants, as "troupe undelete" does`,
		Example: "undelete /services/mail",
	})
}

// operator completes c so that it runs an operator command, whose own flags become the options. It needs no session, so status also
// works while the ensemble is down.
func operator(newCommand func() *cobra.Command, c *Command) *Command {
	omitted := &cobra.Command{}
	operate.Add(omitted, false)
	for _, name := range []string{"confirm", "bundle", "overwrite"} {
		omitted.Flags().Bool(name, false, "")
	}
	newCommand().Flags().VisitAll(func(f *pflag.Flag) {
		if omitted.Flags().Lookup(f.Name) != nil {
			return
		}
		value, about := pflag.UnquoteUsage(f)
		if f.Name == "as" {
			value = "new-path"
		}
		c.Options = append(c.Options, Option{f.Name, value, about})
		if f.Shorthand != "" {
			c.Options = append(c.Options, Option{f.Shorthand, value, "same as -" + f.Name})
		}
	})
	c.Local = true
	c.Run = func(ctx context.Context, env *Env, a Arguments) error { return env.runOperator(ctx, newCommand(), a) }
	return c
}

func (env *Env) runOperator(ctx context.Context, cmd *cobra.Command, a Arguments) error {
	shell, err := env.attachment()
	if err != nil {
		return err
	}
	documents := (env.Output == JSON || env.Output == YAML) && !a.has("value") && !a.has("diff")
	flags := map[string]string{}
	for name := range a.set {
		if o := a.cmd.option(name); o != nil {
			if flags[name] = a.value(name); o.Value == "" {
				flags[name] = "true"
			}
		}
	}
	if documents {
		flags["json"] = "true"
	}
	// The commands that the output suggests repeat these flags.
	shell.Login = operate.LoginOf(ctx, shell.Context.Name)
	switch {
	case shell.Context.Name != "":
		flags["context"] = shell.Context.Name
	case shell.Port.Admin != "":
		flags["admin"] = shell.Port.Admin
	case !shell.Port.AnyEnsemble:
		flags["server"] = shell.Port.Servers
	}
	for name, value := range flags {
		if len(name) == 1 {
			name = cmd.Flags().ShorthandLookup(name).Name
		}
		if err := cmd.Flags().Set(name, value); err != nil {
			return a.Misuse("%v", err)
		}
	}
	cmd.SetContext(operate.WithShell(ctx, shell))
	cmd.SetOut(operatorOutput{env, documents})
	cmd.SetErr(operatorWarnings{env})
	err = cmd.RunE(cmd, a.rest)
	var code operate.ExitCode
	switch {
	case errors.As(err, &code):
		return Status(code)
	case operate.Hint(err) != "":
		return &hinted{err, "authenticate with addauth, for example: addauth digest user:password"}
	case err != nil && operate.Suggest(cmd, err.Error()) != err.Error():
		return errors.New(operate.Suggest(cmd, err.Error()))
	}
	return err
}

// attachment describes the shell's connection for an operator command.
func (env *Env) attachment() (*operate.Shell, error) {
	servers, chroot, err := client.ParseServers(env.Servers)
	if err != nil {
		return nil, err
	}
	port := adminport.Options{Servers: strings.Join(servers, ","), Admin: env.Admin, HTTP: env.httpClient()}
	if env.Servers == operate.DefaultServer && env.Admin == DefaultAdmin { // the default admin port may belong to another ensemble
		port.Admin, port.AnyEnsemble = "", true
	}
	return &operate.Shell{
		Port: port, Secure: env.Secure, Context: env.Contexts.Own, Confirmed: env.Contexts.Sure, Chroot: chroot, Answer: env.Answer,
	}, nil
}

// operatorOutput prints the results of an operator command immediately, because the command may keep running.
type operatorOutput struct {
	env       *Env
	documents bool // each write is one JSON document, which is printed in the shell's format
}

// Write implements io.Writer.
func (o operatorOutput) Write(p []byte) (int, error) {
	var err error
	if o.documents && json.Valid(p) {
		err = o.env.Done(json.RawMessage(p))
	} else {
		_, err = o.env.Out.Write(p)
	}
	if err == nil && o.env.Flush != nil {
		err = o.env.Flush()
	}
	return len(p), err
}

// operatorWarnings prints the lines that an operator command writes to standard error.
type operatorWarnings struct{ env *Env }

// Write implements io.Writer.
func (w operatorWarnings) Write(p []byte) (int, error) {
	w.env.warn(string(bytes.TrimSuffix(p, []byte("\n"))))
	return len(p), nil
}
