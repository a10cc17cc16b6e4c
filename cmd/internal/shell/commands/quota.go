package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
)

func setQuotaCommand() *Command {
	return &Command{
		Name: "setquota", Usage: "-n|-b|-N|-B val path", Least: 1, Most: 1,
		About:   "limits the number of nodes or bytes in a subtree",
		Example: "setquota -N 10000 /services",
		Options: quotaOptionList("val"),
		Run:     runSetQuota,
	}
}

func runSetQuota(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if err := env.checkQuotaPath(path); err != nil {
		return err
	}
	given, err := givenLimits(a)
	if err != nil {
		return err
	}
	if _, err := env.Client.Exists(ctx, path); err != nil {
		if errors.Is(err, messages.ErrNoNode) {
			return fmt.Errorf("%s does not exist.", path) //nolint:revive // zkCli ends the sentence
		}
		return err
	}
	if err := env.findNestedQuota(ctx, path); err != nil {
		return err
	}
	limits, err := env.readQuota(ctx, limitsNode(path))
	exists := err == nil
	if err != nil && !errors.Is(err, messages.ErrNoNode) {
		return err
	}
	given(&limits)
	if exists {
		if _, err := env.Client.Set(ctx, limitsNode(path), []byte(limits.limits()), -1); err != nil {
			return err
		}
	} else if err := env.createQuota(ctx, path, limits); err != nil {
		return err
	}
	// The server counts only while this node exists, and an interrupted command may have stopped before creating it.
	if _, err = env.Client.Exists(ctx, statsNode(path)); errors.Is(err, messages.ErrNoNode) {
		_, err = env.Client.Create(ctx, statsNode(path), []byte(quota{}.used()), client.Persistent)
	}
	if err != nil {
		return err
	}
	env.warnQuota(ctx, path, limits)
	return env.Done(newLimitsJSON(path, limits))
}

// givenLimits gives a function that puts the limits of the command line into a quota.
func givenLimits(a Arguments) (func(*quota), error) {
	values := map[int]int64{}
	for i, o := range quotaOptions {
		if !a.has(o.name) {
			continue
		}
		n, err := strconv.ParseInt(a.value(o.name), 10, 64)
		if err != nil {
			return nil, fmt.Errorf("-%s %q is not an integer", o.name, a.value(o.name))
		}
		if n <= 0 {
			return nil, fmt.Errorf("-%s %d: the quota must be greater than zero; delquota -%s removes the limit", o.name, n, o.name)
		}
		values[i] = n
	}
	if len(values) == 0 {
		return nil, a.Misuse("Missing required option: one of -n, -b, -N, -B")
	}
	return func(q *quota) {
		for i, n := range values {
			*quotaOptions[i].field(q) = n
		}
	}, nil
}

// findNestedQuota refuses a quota above or below another one: only the deepest would count.
func (env *Env) findNestedQuota(ctx context.Context, path string) error {
	for parent := messages.ParentPath(path); parent != messages.RootPath; parent = messages.ParentPath(parent) {
		if _, err := env.Client.Exists(ctx, limitsNode(parent)); err == nil {
			return fmt.Errorf("%s has a parent %s which has a quota", path, parent)
		} else if !errors.Is(err, messages.ErrNoNode) {
			return err
		}
	}
	err := walk(ctx, env.Client.ChildNames, quotaNode(path), func(node string) error {
		owner := strings.TrimPrefix(messages.ParentPath(node), messages.QuotaPath)
		if messages.BaseName(node) == messages.QuotaLimitNode && owner != "" && owner != path {
			return fmt.Errorf("%s has a child %s which has a quota", path, owner)
		}
		return nil
	})
	if errors.Is(err, messages.ErrNoNode) {
		return nil
	}
	return err
}

// createQuota creates the node that holds the limits, with its ancestors.
func (env *Env) createQuota(ctx context.Context, path string, limits quota) error {
	var nodes []string
	for p := path; p != messages.RootPath; p = messages.ParentPath(p) {
		nodes = append(nodes, quotaNode(p))
	}
	slices.Reverse(nodes)
	for _, node := range nodes {
		if _, err := env.Client.Create(ctx, node, nil, client.Persistent); err != nil && !errors.Is(err, messages.ErrNodeExists) {
			return err
		}
	}
	// An interrupted delquota leaves a count that the server no longer updates.
	if _, err := env.Client.Exists(ctx, statsNode(path)); err == nil {
		if err := env.Client.Delete(ctx, statsNode(path), -1); err != nil {
			return err
		}
	}
	_, err := env.Client.Create(ctx, limitsNode(path), []byte(limits.limits()), client.Persistent)
	return err
}

// warnQuota tells when a limit is already passed.
func (env *Env) warnQuota(ctx context.Context, path string, limits quota) {
	used, err := env.readQuota(ctx, statsNode(path))
	if err != nil {
		return // the limits stand; there is only nothing to compare them with
	}
	passed := func(used int64, limits ...int64) bool {
		return slices.ContainsFunc(limits, func(l int64) bool { return l >= 0 && l < used })
	}
	tell := func(text string) { env.printf("%s\n", text) }
	if !env.Output.ForPeople() {
		tell = env.warn
	}
	if passed(used.count, limits.count, limits.hardCount) {
		tell(fmt.Sprintf("[Warning]: the count quota you create is less than the existing count:%d", used.count))
	}
	if passed(used.bytes, limits.bytes, limits.hardBytes) {
		tell(fmt.Sprintf("[Warning]: the bytes quota you create is less than the existing bytes:%d", used.bytes))
	}
}

func listQuotaCommand() *Command {
	return &Command{
		Name: "listquota", Usage: "path", Least: 1, Most: 1,
		About:   "prints a node's quota and current usage; -1 means no limit",
		Example: "listquota /services",
		Run:     runListQuota,
	}
}

func runListQuota(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if err := env.checkQuotaPath(path); err != nil {
		return err
	}
	if env.Output.ForPeople() {
		env.printf("absolute path is %s\n", limitsNode(path))
	}
	limits, err := env.readQuota(ctx, limitsNode(path))
	if errors.Is(err, messages.ErrNoNode) {
		return fmt.Errorf("quota for %s does not exist.", path) //nolint:revive // zkCli ends the sentence
	}
	if err != nil {
		return err
	}
	if env.Output.ForPeople() {
		env.printf("Output quota for %s %s\n", path, limits.limits())
	}
	used, err := env.readQuota(ctx, statsNode(path))
	if err != nil {
		return err
	}
	return env.Show(newQuotaJSON(path, limits, used), func() { env.printf("Output stat for %s %s\n", path, used.used()) })
}

func delQuotaCommand() *Command {
	return &Command{
		Name: "delquota", Usage: "[-n|-b|-N|-B] path", Least: 1, Most: 1,
		About:   "removes the given limits from a node's quota, or all of them",
		Example: "delquota -N /services",
		Options: quotaOptionList(""),
		Run:     runDelQuota,
	}
}

func runDelQuota(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	if err := env.checkQuotaPath(path); err != nil {
		return err
	}
	limits, err := env.limitsOf(ctx, path)
	if err != nil {
		return err
	}
	named := false
	for _, o := range quotaOptions {
		if a.has(o.name) {
			*o.field(&limits) = -1
			named = true
		}
	}
	if named {
		if _, err := env.Client.Set(ctx, limitsNode(path), []byte(limits.limits()), -1); err != nil {
			return err
		}
		return env.Done(newLimitsJSON(path, limits))
	}
	for _, node := range []string{limitsNode(path), statsNode(path)} {
		if err := env.Client.Delete(ctx, node, -1); err != nil && !errors.Is(err, messages.ErrNoNode) {
			return err
		}
	}
	if err := env.trimQuota(ctx, quotaNode(path)); err != nil {
		return err
	}
	return env.Done(newLimitsJSON(path, quota{count: -1, bytes: -1, hardCount: -1, hardBytes: -1}))
}

// trimQuota deletes the nodes that only led to the removed quota.
func (env *Env) trimQuota(ctx context.Context, node string) error {
	for ; node != messages.QuotaPath; node = messages.ParentPath(node) {
		err := env.Client.Delete(ctx, node, -1)
		switch {
		case errors.Is(err, messages.ErrNotEmpty):
			return nil // it leads to another quota
		case err != nil && !errors.Is(err, messages.ErrNoNode):
			return err
		}
	}
	return nil
}
