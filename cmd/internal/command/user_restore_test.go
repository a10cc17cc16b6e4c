package command

import (
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/actors/actortest/slowtest"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/servertest"
)

func TestEveryRestoreKeepsUsersAndProtections(t *testing.T) {
	slowtest.Mark(t)
	t.Parallel()
	a := startApplications(t, 1)
	file := t.TempDir() + "/backup"
	for _, command := range []string{
		"user add blue --password-stdin --role operator", "user add ann --password-stdin --role admin", "cli create -p /red/key v",
		"cli setAcl /red/key world:anyone:r", "cli setAcl / world:anyone:cdrwa", "backup save " + file,
	} {
		a.succeeds(command, "")
	}
	zxid, err := a.run("backup inspect " + file)
	if err != nil {
		t.Fatal(err, zxid)
	}
	_, zxid, _ = strings.Cut(zxid, "after transaction ")
	zxid, _, _ = strings.Cut(zxid, ",")
	for _, command := range []string{
		"user remove ann", "user passwd blue --role none", "user add red --password-stdin --subtree /red --max-nodes 3 --yes",
		"user add red --subtree /later", "cli setAcl /red/key sasl:red:cdrwa", "cli setAcl / sasl:admin:cdrwa",
	} {
		a.succeeds(command, "")
	}
	want, _ := a.run("user list")
	for _, source := range []string{file + " --path / --force", "--at " + zxid, file} { // a full restore may purge what --at needs
		a.succeeds("cli set /red/key damaged", "")
		a.succeeds("backup restore --yes "+source, "")
		a.succeeds("user list", want)
		a.succeeds("cli get /red/key", "v")
		a.wantACL("/", "admin:cdrwa")
		for _, path := range []string{"/red", "/red/key", "/later"} {
			a.wantACL(path, "red:cdrwa")
		}
	}
	a.succeeds("backup restore --dry-run "+file, "ACL of / are kept\nnothing to add")
	red := a.Connect(saslLogin("red", "secret"))
	a.wantCreate(red, "/red/a", nil)
	a.wantCreate(red, "/red/b", messages.ErrQuotaExceeded)
	if err := red.CloseSession(servertest.Context(t)); err != nil {
		t.Fatal(err)
	}

	a.fails("backup restore --yes --keep-users=false --path /red "+file, "requires a full restore")
	a.succeeds("backup restore --yes --keep-users=false "+file, " --keep-users=false")
	a.succeeds("user list", "ann")
	a.succeeds("cli getAcl /", "anyone")
}
