package commands

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/notation"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/client"
)

// ttlMax is the longest TTL that a server can store, in milliseconds.
const ttlMax = 1099511627775

func createCommand() *Command {
	return &Command{
		Name: "create", Usage: "[-s] [-e] [-c] [-t ttl] path [data] [acl]", Least: 1, Most: 3,
		About:   "creates a node; without an ACL, anyone can access it" + dataForms,
		Example: `create -e /services/mail/host1 "10.0.0.1:25" world:anyone:r,auth::cdrwa`,
		Options: []Option{
			{"s", "", "sequential: append a ten-digit number to the name"}, {"e", "", "ephemeral: deleted when this session ends"},
			{"c", "", "container: deleted some time after its last child is deleted"},
			{"t", "ttl", "deleted when it has no children and has not been set for this long: milliseconds, or a duration such as 7d"},
			{"p", "", "also create missing parents, as persistent nodes without data and with the same ACL"}, fileOption,
		},
		Run: runCreate,
	}
}

func runCreate(ctx context.Context, env *Env, a Arguments) error {
	data, options, err := env.readCreate(ctx, a)
	if err != nil {
		return err
	}
	// Parents with such an ACL could not get children, so the command would fail after creating the first of them.
	childless := options.ACL != nil && !slices.ContainsFunc(options.ACL, func(e messages.ACL) bool { return e.Perms&messages.PermCreate != 0 })
	options.Parents = a.has("p") && !childless
	created, err := env.Client.CreateWith(ctx, a.rest[0], data, options)
	switch {
	case errors.Is(err, messages.ErrNoNode) && a.has("p") && childless:
		return fmt.Errorf("create -p %s: the missing parents would get the ACL %s, which does not allow creating children; add the "+
			"permission c, or create the parents first", a.rest[0], a.rest[2])
	case errors.Is(err, messages.ErrUnimplemented) && a.has("t") && !byStage(err):
		return fmt.Errorf("%w\nTTL nodes are disabled on this server: extendedTypesEnabled=false", &explained{err})
	case err != nil:
		return blameSize(err, data)
	}
	return env.Show(pathJSON{Path: created}, func() { env.printCreated(created) })
}

func (env *Env) printCreated(path string) {
	if !env.Quiet {
		env.printf("Created ")
	}
	env.printf("%s\n", text.OneLine(path))
}

// readCreate validates the arguments of create, and returns the data and the options.
func (env *Env) readCreate(ctx context.Context, a Arguments) (data []byte, options client.CreateOptions, err error) {
	if options, err = createOptions(a); err != nil {
		return nil, options, err
	}
	checked := a.rest[0]
	if a.has("s") && strings.HasSuffix(checked, "/") {
		checked += "1" // the number will follow
	}
	err = checkPath(checked)
	if err == nil && len(a.rest) > 1 {
		data, err = env.data(ctx, a)
	}
	if err == nil && len(a.rest) > 2 {
		options.ACL, err = parseACL(a.rest[2])
	}
	return data, options, err
}

func createOptions(a Arguments) (client.CreateOptions, error) {
	var o client.CreateOptions
	switch {
	case a.has("c") && (a.has("s") || a.has("e")):
		//nolint:revive // zkCli ends the sentence
		return o, errors.New("-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.")
	case a.has("t") && a.has("e"):
		return o, errors.New("TTLs cannot be used with Ephemeral znodes")
	case a.has("t") && a.has("c"):
		return o, errors.New("TTLs cannot be used with Container znodes")
	case a.has("t"):
		ms, err := notation.Millis(a.value("t"))
		if err != nil {
			return o, a.Misuse("-t argument must be a long value")
		}
		if ms <= 0 || ms > ttlMax {
			return o, fmt.Errorf("ttl must be positive and cannot be larger than: %d", ttlMax)
		}
		o.TTL = time.Duration(ms) * time.Millisecond
		o.Mode = client.PersistentTTL
		if a.has("s") {
			o.Mode = client.PersistentSequentialTTL
		}
	case a.has("c"):
		o.Mode = client.Container
	case a.has("e") && a.has("s"):
		o.Mode = client.EphemeralSequential
	case a.has("e"):
		o.Mode = client.Ephemeral
	case a.has("s"):
		o.Mode = client.PersistentSequential
	}
	return o, nil
}

func setCommand() *Command {
	return &Command{
		Name: "set", Usage: "[-s] [-v version] [-b] path data", Least: 2, Most: 2,
		About:   "sets a node's data" + dataForms,
		Example: `set -v 3 /config/limits '{"rps": 200}'`,
		Options: []Option{
			{"s", "", "print the Stat"}, {"v", "version", "only if the data has this version (dataVersion in the Stat)"},
			{"b", "", "the data is base64"}, fileOption,
		},
		Run: onValidPath(runSet),
	}
}

func runSet(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	version, err := a.version()
	if err != nil {
		return err
	}
	data, err := env.readSetData(ctx, a)
	if err != nil {
		return err
	}
	stat, err := env.Client.Set(ctx, path, data, version)
	if err != nil {
		return blameSize(err, data)
	}
	return env.showChanged(path, stat, a.has("s"))
}

// readSetData returns the data argument of set, decoded if -b is given.
func (env *Env) readSetData(ctx context.Context, a Arguments) ([]byte, error) {
	data, err := env.data(ctx, a)
	if err != nil || !a.has("b") {
		return data, err
	}
	if data, err = base64.StdEncoding.DecodeString(strings.TrimSpace(string(data))); err != nil {
		return nil, fmt.Errorf("set -b %s: the data is not base64: %w", a.rest[0], err)
	}
	return data, nil
}
