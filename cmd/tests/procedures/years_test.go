//go:build linux

package procedures

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/client"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

// Codes of findings that the package status does not export.
const (
	settingsDiffer    = "settings_differ"
	truststoresDiffer = "security_differs"
	caBeingReplaced   = "ca_being_replaced"
	historyShortened  = "backup_history_shortened"
	notRestored       = "backup_not_restored"
	loginMissing      = "login_missing"
	unreachable       = "address_unreachable"
)

var memberIsDown = []string{status.MemberAway, status.OneMoreLoss}

// editedSettings include small log files, so that a few megabytes fill a disk.
var editedSettings = []string{
	"audit.enable=true", "maxClientCnxns=200", "backup.keep=30d", "preAllocSize=1024", "txnLogSizeLimitInKb=1024", "snapSizeLimitInKb=2048",
}

func TestEnsembleLastsForYears(t *testing.T) {
	if !*longFlag {
		t.Skip("builds a binary and takes minutes: pass -long")
	}
	o := newOwner(t)
	o.setUp()
	o.pass(2*month, status.OK)
	o.changeSettings(editedSettings...)
	o.pass(3*month, status.OK)
	o.replaceHost()
	o.refuseOldHost()
	o.addAndRemoveObserver()
	o.renewCertificates()
	o.rotateCAs()
	o.pass(3*month, status.OK)
	if err := o.e.SeparateHosts(); err != nil {
		t.Run("full disks", func(t *testing.T) { t.Skipf("needs a small file system for each member: %v", err) })
	} else {
		o.fillDisks()
	}
	share := o.moveBackups()
	o.rebuild(share)
	o.pass(2*month, status.OK)
	o.elect()
}

// setUp follows the deployment page, and then changes the password of admin.
func (o *owner) setUp() {
	o.deploy(1, 2, 3)
	o.expect(status.OK)
	o.shell("echo " + appPassword + " | troupe user add billing --password-stdin")
	o.shell("troupe cli create /billing '' sasl:billing:cdrwa")
	o.app = startApplication(o.operator)
	o.shell("cp prod/admin/password first.password && echo the-second-password > second.password")
	o.shell("troupe user passwd admin --password-stdin < second.password && cp second.password prod/admin/password")
	o.expectServing(status.OK)
	o.awaitBackup()
}

// changeSettings requires that the status is degraded while only one member runs with the new settings.
func (o *owner) changeSettings(lines ...string) {
	for _, m := range o.members() {
		m.Set(lines...)
	}
	o.push("zoo.cfg")
	o.restart(o.e.Follower().ID)
	o.expectServing(status.Degraded, settingsDiffer, status.RestartPending)
	o.shell("troupe roll --yes")
	o.expectServing(status.OK)
}

func (o *owner) replaceHost() {
	o.retire(3, o.kill)
	o.expectServing(status.Degraded, memberIsDown...)
	o.shell("troupe init zk4 --out prod --replace zk3")
	o.shell("troupe leave zk3 --yes")
	o.expectServing(status.Degraded, status.FewVoters, status.NoSpare, unreachable) // the context already lists zk4
	o.push("zoo.cfg", "member-ca.pem")
	o.deploy(4)
	r := o.expectServing(status.OK)
	added := o.machine(4)
	config, err := os.ReadFile(filepath.Join(added.HostDir(), "zoo.cfg"))
	o.must(err)
	for _, line := range editedSettings {
		if !slices.Contains(strings.Split(string(config), "\n"), line) {
			o.t.Fatalf("the new host lacks %s:\n%s", line, config)
		}
	}
	o.lead(added, r)
	o.pass(3*month, status.OK)
	o.writeLog(1)
	added.AwaitLog("operation=setData") // the audit log
}

// refuseOldHost requires that the replaced machine stays locked out, for longer than a CRL usually lasts.
func (o *owner) refuseOldHost() {
	old := o.machine(3)
	o.requireRefused(o.certificate(old))
	o.pass(2*month, status.OK)
	o.elect()
	o.requireRefused(o.certificate(old))

	// With an empty disk, its token and an accepted certificate, the machine would join.
	o.loseDisk(old)
	before := len(old.Log())
	o.start(old.ID)
	servertest.Eventually(o.t, "the old machine is refused", func() bool { return strings.Contains(old.Log()[before:], "certificate") })
	if r := o.expectServing(status.OK); len(r.Members) != 3 {
		o.t.Fatalf("the members are %+v", r.Members)
	}
	o.kill(old.ID)
}

func (o *owner) requireRefused(c tls.Certificate) {
	o.t.Helper()
	for _, m := range o.members() {
		if _, err := o.handshake(m, c); err == nil || !strings.Contains(err.Error(), "remote error") {
			o.t.Fatalf("%v does not refuse the certificate of %v: %v", m, c.Leaf.Subject, err)
		}
	}
}

func (o *owner) addAndRemoveObserver() {
	o.shell("troupe init zk5 --out prod --observer")
	o.deploy(5)
	o.push("zoo.cfg")
	if r := o.expectServing(status.OK); len(r.Members) != 4 || r.Voters != 3 {
		o.t.Fatalf("%d of the members %+v vote", r.Voters, r.Members)
	}
	o.shell("troupe init zk5 --out prod --remove")
	o.shell("troupe leave zk5 --yes")
	o.retire(5, o.stop)
	o.push("zoo.cfg", "member-ca.pem")
	if r := o.expectServing(status.OK); len(r.Members) != 3 {
		o.t.Fatalf("the members are %+v", r.Members)
	}
}

// renewCertificates waits for both warnings, and continues until the first certificates have expired.
func (o *owner) renewCertificates() {
	left := o.certificate(o.machine(1)).Leaf.NotAfter.Sub(o.calendar.Now())
	o.pass(left-25*day, status.OK, status.Expires)
	o.pass(15*day, status.Degraded, status.Expires)
	o.shell("troupe cert renew --dir prod")
	o.pushCertificates()
	o.expectServing(status.OK)
	o.pass(2*month, status.OK)
	o.elect()
}

// rotateCAs restarts members after each step, because each must be safe to stop at.
func (o *owner) rotateCAs() {
	earlier := o.certificate(o.machine(1))
	o.shell("troupe cert rotate-ca trust --dir prod")
	o.pushTruststores(caBeingReplaced)
	o.elect(caBeingReplaced)
	o.shell("troupe cert rotate-ca issue --dir prod")
	o.pushCertificates()
	o.pass(2*month, status.OK)
	o.elect()
	o.shell("troupe cert rotate-ca finish --dir prod")
	o.pushTruststores()
	o.requireRefused(earlier)
	o.shell("troupe roll --yes")
	o.expectServing(status.OK)
}

// writeLog overwrites one node through the leader until the log has grown by the given size. No write may be refused.
func (o *owner) writeLog(bytes int) {
	o.t.Helper()
	value := make([]byte, 128<<10)
	_, _ = rand.Read(value) // it never fails
	o.await("the log grows", func() error {
		err := o.app.session(o.t.Context(), o.e.Leader(), func(ctx context.Context, c *client.Client) error {
			for ; bytes > 0; bytes -= len(value) {
				if _, err := c.Set(ctx, appRoot, value, client.AnyVersion); err != nil {
					return err
				}
			}
			return nil
		})
		if errors.Is(err, messages.ErrNotReadOnly) {
			return errors.Join(err, servertest.ErrPermanent)
		}
		return err
	})
}

// fillDisks lets each member lead while more is written than its disk holds. It must follow a roll, because after ten minutes of uptime
// the status would extrapolate the loss of capacity.
func (o *owner) fillDisks() {
	const smallDisk = 96 << 20
	r := o.expect(status.OK)
	for _, m := range o.members() {
		m.ResizeDisk(smallDisk)
	}
	o.expectServing(status.Degraded, status.DiskLow)
	for round, m := range o.members() {
		o.lead(m, r)
		if round > 0 { // the earlier notes expire after backup.keep, but a disk that is still almost full may cause a new one
			o.optional = []string{historyShortened}
		}
		o.pass(2*month, status.Degraded, status.DiskLow)
		o.optional = nil
		o.writeLog(smallDisk)
		o.awaitShortenedHistory(o.serverID(m, r))
		c, err := o.catalog("")
		if err != nil || len(c.Backups) == 0 {
			o.t.Fatalf("%v has no backup left: %+v, %v", m, c, err)
		}
	}
	for _, m := range o.members() {
		m.ResizeDisk(largeDisk)
	}
	o.expectServing(status.OK, historyShortened)
	o.pass(2*month, status.OK)
}

// awaitShortenedHistory waits until a member with a full disk reports that its backup history was shortened.
func (o *owner) awaitShortenedHistory(id int) {
	o.t.Helper()
	matches := func(f status.Finding) bool { return f.Code == historyShortened && f.Member == messages.ServerID(id) }
	o.await(fmt.Sprintf("server %d shortens its backup history", id), func() error {
		if r := o.expectServing(status.Degraded, status.DiskLow, historyShortened); !slices.ContainsFunc(r.Findings, matches) {
			return fmt.Errorf("the findings are %+v", r.Findings)
		}
		return nil
	})
}

// moveBackups moves backup.dir to a share. Retention must keep three backups there, although all but one are older than backup.keep.
func (o *owner) moveBackups() (share string) {
	share = filepath.Join(filepath.Dir(o.e.AdminDir()), "share")
	o.must(os.Mkdir(share, 0o700))
	o.changeSettings("backup.dir=" + share)
	o.awaitBackup()
	for range 3 {
		o.pass(2*month, status.OK)
	}
	o.await("retention leaves three backups", func() error {
		c, err := o.catalog(share)
		if err == nil && (len(c.Backups) != 3 || o.calendar.Now().Sub(c.Backups[0].Time) > 5*month) {
			return fmt.Errorf("the backups are %+v", c.Backups)
		}
		return err
	})
	return share
}

// loseDisk deletes the data and the local backups of a stopped member.
func (o *owner) loseDisk(m *servertest.Member) {
	o.t.Helper()
	var err error
	m.OnHost(func() {
		for _, dir := range []string{"data", "backups"} {
			files, _ := filepath.Glob(filepath.Join(m.HostDir(), dir, "*")) // the pattern is valid
			for _, file := range files {
				err = errors.Join(err, os.RemoveAll(file))
			}
		}
	})
	o.must(err)
}

// archivedUpTo returns the last zxid that a directory can restore.
func (o *owner) archivedUpTo(dir string) (messages.Zxid, error) {
	c, err := o.catalog(dir)
	if err != nil || len(c.Ranges) == 0 {
		return 0, errors.Join(err, fmt.Errorf("%s has no range", dir))
	}
	zxid, err := strconv.ParseUint(c.Ranges[len(c.Ranges)-1].ToZxid, 0, 64)
	return messages.Zxid(zxid), err
}

// rebuild loses all disks while the application keeps running. Some of its writes are only in the archived log.
func (o *owner) rebuild(share string) {
	lost := o.expectServing(status.OK).Ensemble
	afterBackup := slices.Max(slices.Collect(maps.Values(o.app.acknowledged())))
	o.writeLog(2 << 20)
	o.await("the log after the newest backup is archived", func() error {
		last, err := o.archivedUpTo(share)
		if err == nil && last < afterBackup {
			return fmt.Errorf("the archive ends at %v, before %v", last, afterBackup)
		}
		return err
	})
	o.kill(o.listed...)
	o.shell("troupe init --update-password --out prod")
	for _, m := range o.machines(o.listed) {
		o.loseDisk(m)
		m.Deploy()
	}
	last, err := o.archivedUpTo(share)
	o.must(err)
	o.app.forgetAfter(last)

	o.optional = []string{loginMissing} // The empty ensemble does not know the application's user.
	o.start(o.listed...)
	r := o.expect(status.Degraded, notRestored)
	if err := o.app.session(o.t.Context(), o.e.Leader(), o.app.verify); !errors.Is(err, client.ErrClosedByServer) {
		o.t.Fatalf("the empty ensemble does not make the application retry: %v", err)
	}
	command := r.Findings[0].Next
	if want := "troupe backup restore " + share + " --from-ensemble " + lost; command != want {
		o.t.Fatalf("the status suggests %q instead of %q", command, want)
	}
	o.shell(command + " --dry-run")
	o.expect(status.Degraded, notRestored)
	o.shell(command + " --yes")
	o.shell(`! TROUPE_SASL_PASSWORD="$(cat first.password)" troupe user list`)
	o.expectServing(status.OK)
	o.awaitBackup()
}
