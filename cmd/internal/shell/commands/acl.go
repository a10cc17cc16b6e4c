package commands

import (
	"context"
	"fmt"
	"strings"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/server/tool/subtree"
)

func getACLCommand() *Command {
	return &Command{
		Name: "getAcl", Usage: "[-s] path", Least: 1, Most: 1,
		About:   "prints a node's ACL; the permissions are c(reate) d(elete) r(ead) w(rite) a(dmin)",
		Example: "getAcl /config",
		Options: []Option{{"s", "", "also print the Stat"}},
		Run:     eachMatch(onValidPath(runGetACL)),
	}
}

func runGetACL(ctx context.Context, env *Env, a Arguments) error {
	list, stat, err := env.Client.ACL(ctx, a.rest[0])
	if err != nil {
		return err
	}
	r := aclJSON{Path: a.rest[0], ACL: newPermissionsJSON(list)}
	if a.has("s") {
		r.Stat = newStatJSON(stat)
	}
	return env.Show(r, func() {
		printACL(env.Out, list)
		if a.has("s") {
			printStat(env.Out, stat)
		}
	})
}

func setACLCommand() *Command {
	return &Command{
		Name: "setAcl", Usage: "[-s] [-v version] [-R] path acl", Least: 2, Most: 2,
		About:   "sets a node's ACL",
		Example: "setAcl -R /config world:anyone:r,digest:ops:Pm+4hqFsGnbqZC0lBmOFJCBwl9Q=:cdrwa",
		Options: []Option{
			{"s", "", "print the Stat"}, {"v", "version", "only if the ACL has this version (aclVersion in the Stat)"},
			{"R", "", "apply to the node and all its " +
				"descendants"}, {"dry-run", "", "with -R: list the nodes whose ACL would change, without changing them"},
			forceOption,
		},
		Run: onValidPath(runSetACL),
	}
}

func runSetACL(ctx context.Context, env *Env, a Arguments) error {
	path := a.rest[0]
	acl, err := parseACL(a.rest[1])
	if err != nil {
		return err
	}
	version, err := a.version()
	if err != nil {
		return err
	}
	if a.has("R") {
		return env.setACLBelow(ctx, a, acl, version)
	}
	if a.has("dry-run") {
		return a.Misuse("-dry-run requires -R")
	}
	stat, err := env.Client.SetACL(ctx, path, acl, version)
	if err != nil {
		return err
	}
	return env.showChanged(path, stat, a.has("s"))
}

func addAuthCommand() *Command {
	return &Command{
		Name: "addauth", Usage: "scheme auth", Least: 2, Most: 2,
		About:   "adds credentials for the rest of the session; prompts for a digest password if it is omitted",
		Example: "addauth digest user:password",
		Run:     runAddAuth,
	}
}

func runAddAuth(ctx context.Context, env *Env, a Arguments) error {
	scheme, proof := a.rest[0], a.rest[1]
	if scheme == messages.SchemeDigest && !strings.Contains(proof, ":") && env.Ask != nil {
		password, err := env.Ask("Password for " + proof + ": ")
		if err != nil {
			return err
		}
		proof += ":" + password
	}
	if err := env.Client.AddAuth(ctx, scheme, []byte(proof)); err != nil {
		return err
	}
	return env.Done(struct {
		Scheme string `json:"scheme"` // the proof is a secret
	}{scheme})
}

func whoAmICommand() *Command {
	return &Command{
		Name:    "whoami",
		About:   "prints the identities that this session is authenticated as",
		Example: "whoami",
		Run: func(ctx context.Context, env *Env, _ Arguments) error {
			list, err := env.Client.WhoAmI(ctx)
			if err != nil {
				return err
			}
			return env.Show(newIdentitiesJSON(list), func() {
				env.printf("Auth scheme: User\n")
				for _, id := range list {
					env.printf("%s: %s\n", id.Scheme, text.OneLine(id.ID))
				}
			})
		},
	}
}

// parseACL reads scheme:id:perms, several with commas between them. An id may hold colons and, where no other
// reading makes sense, commas.
func parseACL(text string) ([]messages.ACL, error) {
	var list []messages.ACL
	entry := ""
	for part := range strings.SplitSeq(text, ",") {
		entry += part
		first, last := strings.IndexByte(entry, ':'), strings.LastIndexByte(entry, ':')
		if first == last { // no entry yet: the comma may belong to an id such as CN=a,O=b
			entry += ","
			continue
		}
		perms, invalid, ok := subtree.ParsePerms(entry[last+1:])
		if !ok {
			return nil, fmt.Errorf("%s: Unknown perm type: %c (the letters are c, d, r, w and a)", entry, invalid)
		}
		id := messages.Identity{Scheme: strings.TrimSpace(entry[:first]), ID: entry[first+1 : last]}
		list = append(list, messages.ACL{Perms: perms, ID: id})
		entry = ""
	}
	if entry != "" {
		return nil, fmt.Errorf("%s does not have the form scheme:id:perm", strings.TrimSuffix(entry, ","))
	}
	return list, nil
}
