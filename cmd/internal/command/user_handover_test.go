package command

import (
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
)

func TestImportsAndRestoresNameOtherUsers(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a, dir := startApplications(t, 1), t.TempDir()
	for _, command := range []string{
		"user add red --password-stdin --subtree /red", "cli create /red/a v sasl:blue:cdrwa,sasl:red:r",
		"cli export /red/a " + dir + "/export", "backup save " + dir + "/backup",
	} {
		a.succeeds(command, "")
	}
	const named = "do not own the destination's subtree: sasl:blue."
	a.succeeds("cli delete /red/a", "")
	a.succeeds("cli import "+dir+"/export /red/a", named)
	a.wantACL("/red/a", "blue:cdrwa,red:r")
	for _, command := range []string{"undelete --yes /red/a", "backup restore --yes --path /red " + dir + "/backup"} {
		a.succeeds("cli delete /red/a", "")
		a.succeeds(command+" --dry-run", named)
		a.fails(command, named)
		a.fails("cli stat /red/a", "")
		a.succeeds(command+" --force", named)
		a.wantACL("/red/a", "blue:cdrwa,red:r")
	}
}

func TestTransfersRefuseOtherUsers(t *testing.T) {
	t.Parallel()
	a := startApplications(t, 1)
	export := t.TempDir() + "/export"
	for _, command := range []string{
		"user add red --password-stdin --subtree /red", "cli create /red/a v sasl:blue:cdrwa,sasl:red:r", "cli export /red/a " + export,
	} {
		a.succeeds(command, "")
	}
	const others = "do not own the destination's subtree: sasl:blue."
	a.succeeds("cli import -dry-run "+export+" /red/preview", others)
	a.succeeds("cli import -acl sasl:red:cdrwa,sasl:blue:r "+export+" /red/chosen", "1 added")
	for _, command := range [][2]string{{"import", export}, {"copy", "/red/a"}, {"move", "/red/a"}} {
		paths := " " + command[1] + " /red/" + command[0]
		a.fails("cli "+command[0]+paths, "Pass -f")
		a.fails("cli get /red/"+command[0], "does not exist")
		a.succeeds("cli "+command[0]+" -f"+paths, others)
	}
	a.succeeds("cli import "+export+" /red/a", others) // red has shared this node

	for _, command := range []string{"cli create /red/b v sasl:blue:cdrwa", "cli export /red/b " + export + "2", "cli delete /red/b"} {
		a.succeeds(command, "")
	}
	a.fails("cli import "+export+"2 /red/b", others) // blue may be a former owner
}
