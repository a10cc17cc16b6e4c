//go:build linux

package procedures

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/troupekeeper/troupe/persistence/backup/archive"
	"github.com/troupekeeper/troupe/server/feature/status"
	"github.com/troupekeeper/troupe/server/servertest"
)

const (
	day   = 24 * time.Hour
	month = 30 * day
	// largeDisk is a capacity that the status does not report as low. Only the files on a disk use memory.
	largeDisk = 64 << 30
)

// owner is an operator who keeps one ensemble for years. The output of troupe init is the directory prod on a workstation, and the hosts
// have copies of their files.
type owner struct {
	*operator
	calendar    *servertest.Calendar
	app         *application
	workstation string
	began       time.Time
	optional    []string // codes of notes that the status may or may not have in the current step
}

func newOwner(t *testing.T) *owner {
	calendar := servertest.NewCalendar(t)
	e := servertest.New(t, servertest.Options{Voters: 3, Spares: 2, Program: calendar.Program, Profile: servertest.Production, Faults: true})
	on := target{calendar.Program, calendar.Binary(), servertest.Production}
	o := &owner{operator: &operator{t: t, e: e, target: on}, calendar: calendar, workstation: t.TempDir(), began: calendar.Now()}
	o.must(os.Symlink(filepath.Dir(e.AdminDir()), filepath.Join(o.workstation, "prod")))
	return o
}

// tryShell runs commands of the manual on the workstation. In them, zkN stands for the host of machine N.
func (o *owner) tryShell(script string) (stdout string, err error) {
	for _, m := range o.e.Members {
		script = strings.ReplaceAll(script, fmt.Sprint("zk", m.ID), m.IP())
	}
	var out, stderr bytes.Buffer
	ctx, cancel := context.WithTimeout(o.t.Context(), 4*servertest.Timeout) // troupe roll waits for each member in turn
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = o.workstation, &out, &stderr, time.Second
	cmd.Env = append(o.e.Env(), "HOME="+o.workstation, "PATH="+filepath.Dir(o.target.binary)+":"+os.Getenv("PATH"))
	if err = o.e.StartCommand(cmd); err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, &out, &stderr)
	}
	return out.String(), err
}

func (o *owner) shell(script string) (stdout string) {
	o.t.Helper()
	o.t.Log("$", script)
	stdout, err := o.tryShell(script)
	o.must(err)
	return stdout
}

// deploy installs new machines, and starts them.
func (o *owner) deploy(numbers ...int) {
	o.t.Helper()
	for _, m := range o.machines(numbers) {
		m.Deploy()
		if o.e.SeparateHosts() == nil {
			m.LimitDisk(largeDisk)
		}
	}
	o.listed = append(o.listed, numbers...)
	o.start(numbers...)
}

// retire ends a machine's server, and stops copying files to it.
func (o *owner) retire(n int, end func(...int)) {
	end(n)
	o.listed = slices.DeleteFunc(o.listed, func(listed int) bool { return listed == n })
}

// push copies files to all hosts.
func (o *owner) push(files ...string) {
	o.t.Helper()
	for _, m := range o.members() {
		m.Deploy(files...)
	}
}

// pushTruststores requires that the status notices when only one host has the new truststores. The notes are expected too.
func (o *owner) pushTruststores(notes ...string) {
	o.t.Helper()
	o.members()[0].Deploy("member-ca.pem", "client-ca.pem")
	o.expect(status.OK, append([]string{truststoresDiffer}, notes...)...)
	o.push("member-ca.pem", "client-ca.pem")
	o.expect(status.OK, notes...)
}

// pushCertificates waits until the members present their new certificates.
func (o *owner) pushCertificates() {
	o.t.Helper()
	o.push("member.pem")
	for _, m := range o.members() {
		own := o.certificate(m)
		o.await(m.String()+" presents its new certificate", func() error {
			state, err := o.handshake(m, own)
			if err == nil && !state.PeerCertificates[0].Equal(own.Leaf) {
				return errors.New("it presents another one")
			}
			return err
		})
	}
}

// certificate returns the certificate on a member's host.
func (o *owner) certificate(m *servertest.Member) tls.Certificate {
	o.t.Helper()
	file := filepath.Join(m.HostDir(), "member.pem")
	pair, err := tls.LoadX509KeyPair(file, file)
	o.must(err)
	return pair
}

// handshake connects to a member's election port as another member. With TLS 1.2, the handshake fails if the certificate is refused.
func (o *owner) handshake(m *servertest.Member, as tls.Certificate) (tls.ConnectionState, error) {
	ctx := servertest.Context(o.t)
	conn, err := o.e.Dial(ctx, m.ElectionAddress())
	if err != nil {
		return tls.ConnectionState{}, err
	}
	defer conn.Close()
	settings := o.e.TLS()
	settings.ServerName, settings.MaxVersion = m.IP(), tls.VersionTLS12
	settings.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &as, nil }
	secure := tls.Client(conn, settings)
	err = secure.HandshakeContext(ctx)
	return secure.ConnectionState(), err
}

// report is the part of troupe status --json that the steps use.
type report struct {
	Verdict  status.Severity
	Ensemble string `json:"ensemble_id"`
	Voters   int
	Backup   status.Backup
	Findings []status.Finding
	Members  []struct {
		ID        int
		Addresses []string
	}
}

// realTimeNotes depend on timing that the test does not control. Its elections are only minutes apart in real time, and a leader that it
// kills may have logged a write that was never acknowledged.
var realTimeNotes = []string{"false_alarms", "log_truncated", "repeated_elections", status.SlowFsync}

// codes returns the sorted codes of the findings, without the ignored notes.
func (r report) codes(ignored []string) (codes []string) {
	for _, f := range r.Findings {
		if f.Severity != status.Note || !slices.Contains(ignored, f.Code) {
			codes = append(codes, f.Code)
		}
	}
	slices.Sort(codes)
	return slices.Compact(codes)
}

// expect waits until the status has the verdict and exactly these findings. Its exit code must agree with the verdict.
func (o *owner) expect(verdict status.Severity, codes ...string) (r report) {
	o.t.Helper()
	slices.Sort(codes)
	ticks := time.NewTicker(5 * pollInterval) // each attempt starts a process that queries all members
	defer ticks.Stop()
	o.await(fmt.Sprintf("the status is %s with the findings %v", verdict, codes), func() error {
		out, failed := o.tryShell("troupe status --json")
		r = report{}
		if err := json.Unmarshal([]byte(out), &r); err != nil {
			return errors.Join(failed, err)
		}
		if (failed == nil) != (r.Verdict == status.OK) {
			return errors.Join(fmt.Errorf("the exit code contradicts the verdict %s: %w", r.Verdict, servertest.ErrPermanent), failed)
		}
		if r.Verdict != verdict || !slices.Equal(r.codes(slices.Concat(realTimeNotes, o.optional)), codes) {
			<-ticks.C
			return fmt.Errorf("it is %s with %+v", r.Verdict, r.Findings)
		}
		return nil
	})
	o.t.Logf("day %d: %s %v", o.calendar.Now().Sub(o.began)/day, verdict, codes)
	return r
}

// expectServing is like expect. The application must also write, and find all its acknowledged writes in a new session on each member.
func (o *owner) expectServing(verdict status.Severity, codes ...string) report {
	o.t.Helper()
	o.awaitWrites()
	for _, m := range o.members() {
		o.await(m.String()+" serves the application", func() error { return o.app.session(o.t.Context(), m, o.app.verify) })
	}
	return o.expect(verdict, codes...)
}

func (o *owner) awaitWrites() {
	o.t.Helper()
	const minWrites = 5
	want := len(o.app.acknowledged()) + minWrites
	o.await("the application writes", func() error {
		if n := len(o.app.acknowledged()); n < want {
			return fmt.Errorf("it has %d of %d writes", n, want)
		}
		return nil
	})
}

// pass advances the clock by more than a day. The status must then be as given, with a new backup.
func (o *owner) pass(d time.Duration, verdict status.Severity, codes ...string) {
	o.t.Helper()
	now := o.calendar.Now().Add(d)
	o.calendar.Advance(d)
	if last := o.expectServing(verdict, codes...).Backup.LastGood; last == nil || now.Sub(*last) > time.Minute {
		o.t.Fatalf("the time is %v, and the status accepts a last backup of %v", now, last)
	}
}

// elect kills the leader and starts it again, so that all members must authenticate each other again. The notes are expected too.
func (o *owner) elect(notes ...string) {
	o.t.Helper()
	leader := o.e.Leader().ID
	o.kill(leader)
	o.expectServing(status.Degraded, slices.Concat(memberIsDown, notes)...)
	o.start(leader)
	o.expectServing(status.OK, notes...)
}

// lead transfers the leadership to a member.
func (o *owner) lead(m *servertest.Member, r report) {
	o.t.Helper()
	if m.Mode() != "leader" {
		o.awaitTroupe("cli", "move-leader", fmt.Sprint(o.serverID(m, r)))
	}
	m.AwaitMode("leader")
}

// serverID returns the id under which a report lists a member.
func (o *owner) serverID(m *servertest.Member, r report) int {
	o.t.Helper()
	for _, listed := range r.Members {
		if strings.HasPrefix(listed.Addresses[0], m.IP()+":") {
			return listed.ID
		}
	}
	o.t.Fatalf("%v is not among the members %+v", m, r.Members)
	return 0
}

// catalog lists a directory, or the leader's backup.dir if dir is empty.
func (o *owner) catalog(dir string) (c archive.Catalog, err error) {
	out, err := o.tryShell("troupe backup list --json " + dir)
	if err == nil {
		err = json.Unmarshal([]byte(out), &c)
	}
	return c, err
}

// awaitBackup waits for the ensemble's first backup in backup.dir. The status allows some minutes of uptime for it.
func (o *owner) awaitBackup() {
	o.t.Helper()
	o.await("backup.dir has a backup of the ensemble", func() error {
		c, err := o.catalog("")
		if err == nil && !slices.ContainsFunc(c.Backups, func(b archive.Entry) bool { return b.Ensemble == c.Ensemble }) {
			return fmt.Errorf("it has %+v", c.Backups)
		}
		return err
	})
}
