package migrate

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/backup"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/persistence/zookeeper"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
	"github.com/troupekeeper/troupe/server/tool/screen"
)

const exportLong = `Writes a data directory from which ZooKeeper 3.4 to 3.10 starts with the same nodes, sessions and ephemeral nodes.
Data, ACLs, versions, counters, timestamps and zxids are preserved. DIR is a dataDir for ZooKeeper: a new directory, or one that this
command wrote earlier.

Without --data, the export is fetched from any member of a running ensemble, without blocking clients; this requires the admin role. Later
writes are not included, and ZooKeeper rejects clients that have seen a higher zxid than its own. To migrate back, therefore, stop all
servers and export the final state from their data directories with --data. Of several directories of one ensemble, the one with the
newest history is used.

A session survives only if it was opened on ZooKeeper, or with session.passwords=zookeeper. TTL nodes, encoded values and a member that
has lost data require --force.

--every keeps the directory up to date until you press Ctrl-C. It retries errors, but exits if --force becomes necessary. The
previous snapshot remains until replaced.

Exit codes: 0 exported; 1 the last export failed; 2 usage error.`

const exportExample = `  troupe export --zookeeper /var/lib/zookeeper --release 3.8 --data /var/lib/troupe
  troupe export --zookeeper /backups/zookeeper --every 10m --server zk1:2181,zk2:2181`

// minExportInterval is the minimum time between exports, because each export takes a snapshot on the server.
const minExportInterval = time.Second

// exportRun holds the state of one invocation of `troupe export`.
type exportRun struct {
	*operate.Flags
	cmd          *cobra.Command
	dir          string
	releaseFlag  string // value of --release
	release      zookeeper.Release
	data         []string
	myID         uint8
	force        bool
	every        time.Duration
	adminOptions adminport.Options // built only once, because building the options may prompt for a password
	last         string            // path of the last snapshot written
	before       backup.Info       // describes the last export
	pace         pace
	line         *screen.Progress
}

// errUnchanged indicates that the directory already contains the current state.
var errUnchanged = errors.New("nothing was written since the last export")

// NewExport returns the export command.
func NewExport() *cobra.Command { return newExportRun().cmd }

func newExportRun() *exportRun {
	e := &exportRun{}
	e.cmd = &cobra.Command{
		Use:     "export --zookeeper DIR",
		Short:   "Export the data as a ZooKeeper data directory",
		Long:    exportLong,
		Example: exportExample,
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := e.check(); err != nil {
				return cmdline.UsageError{Err: err}
			}
			ctx, stop := operate.Context(e.cmd)
			defer stop()
			return e.run(ctx)
		},
	}
	e.Flags = operate.Add(e.cmd, false)
	set := e.cmd.Flags()
	set.StringVar(&e.dir, "zookeeper", "", "`directory` to write, for use as ZooKeeper's dataDir")
	set.StringVar(&e.releaseFlag, "release", "", "target ZooKeeper release, such as 3.6; the default suits 3.5 and later")
	set.StringSliceVar(&e.data, "data", nil, "data directory or zoo.cfg of a stopped server; can be repeated")
	set.Uint8Var(&e.myID, "myid", 0, "also write a myid file for the ensemble member with this id")
	set.DurationVar(&e.every, "every", 0, "export repeatedly at this interval, such as 10m")
	set.BoolVar(&e.force, "force", false, "export even if data may be missing or misread")
	_ = e.cmd.MarkFlagDirname("zookeeper")
	return e
}

func (e *exportRun) check() (err error) {
	set := e.cmd.Flags()
	switch {
	case e.dir == "":
		return errors.New("specify the output directory with --zookeeper DIR")
	case set.Changed("every") && e.every < minExportInterval:
		return fmt.Errorf("invalid --every %v: the minimum is %v", e.every, minExportInterval)
	case e.every > 0 && len(e.data) > 0:
		return errors.New("--every requires a running ensemble: the data of a stopped server does not change")
	case len(e.data) > 0 && (set.Changed("server") || set.Changed("admin")):
		return errors.New("--data (a stopped server) cannot be combined with --server or --admin (a running server)")
	case set.Changed("myid") && e.myID == 0:
		return errors.New("invalid --myid 0: ZooKeeper member ids range from 1 to 255")
	}
	if e.releaseFlag != "" {
		e.release, err = zookeeper.ParseRelease(e.releaseFlag)
	}
	return err
}

func (e *exportRun) run(ctx context.Context) error {
	e.line = screen.ProgressFor(e.cmd.ErrOrStderr(), 0)
	defer e.line.Done()
	if len(e.data) == 0 {
		ask, err := e.HTTP(e.cmd)
		if err != nil {
			return err
		}
		e.adminOptions = ask
	}
	if e.every == 0 {
		d, err := e.once(ctx)
		if err != nil {
			return fmt.Errorf("nothing was exported: %w", err)
		}
		return e.Print(e.cmd, d, d.write)
	}
	return e.repeat(ctx)
}

// repeat exports periodically until ctx is canceled, and then returns an error if the last export has failed.
func (e *exportRun) repeat(ctx context.Context) error {
	next := time.NewTimer(0)
	defer next.Stop()
	stale := errors.New("nothing was exported: the first export was interrupted")
	for first := true; ; {
		select {
		case <-ctx.Done():
			return stale
		case <-next.C:
		}
		next.Reset(e.every)
		d, err := e.once(ctx)
		e.line.Done()
		switch {
		case errors.Is(err, errUnchanged):
			stale = nil
			continue
		case err != nil && ctx.Err() != nil:
			return stale
		case errors.Is(err, zookeeper.ErrOccupied), errors.As(err, new(cmdline.UsageError)), errors.Is(err, errLossy):
			return fmt.Errorf("%s was not updated: %w", e.dir, err) // only the operator can resolve these
		case err != nil:
			stale = fmt.Errorf("%s may be out of date, because the last export failed: %w", e.dir, err)
			fmt.Fprintf(e.cmd.ErrOrStderr(), "%s export failed; retrying in %v: %s\n", now(), e.every,
				err.Error()+operate.Hint(err))
			continue
		}
		stale = nil
		print := d.writeLine
		if first {
			print, first = d.write, false
		}
		if err := e.Print(e.cmd, d, print); err != nil {
			return err
		}
	}
}

func now() string { return time.Now().Format("2006-01-02 15:04:05") }

// state is the data to export.
type state struct {
	tree *tree.Tree
	at   time.Time // when the state was captured; zero for a stopped server
	from string    // the source server or data directory
	myID []byte    // content of the myid file, if the data directory has one

	ensemble messages.EnsembleID // 0 if the ensemble has no id
	dataLost bool                // the stopped member has lost data
	epoch    uint32              // epoch of the last leader that a stopped server synchronized with
}

// once exports the current data.
func (e *exportRun) once(ctx context.Context) (*exported, error) {
	e.pace.begin(e.every > 0)
	s, err := e.load(ctx)
	if err != nil {
		return nil, err
	}
	d := &exported{Folder: e.dir, From: s.from}
	total := s.tree.Summary().Nodes
	options := func(phase string) zookeeper.WriteOptions {
		return zookeeper.WriteOptions{Release: e.release, Report: &d.report, Progress: func(nodes int) {
			e.pace.rest(ctx)
			e.line.Show("%s: %d of %s", phase, nodes, text.Plural(total, "node"))
		}}
	}
	if !e.force {
		if err := zookeeper.WriteSnapshot(io.Discard, s.tree, options("checking")); err != nil {
			return nil, err
		}
		if err := operate.RequireForce(e.cmd, losses(s, &d.report, e.release), false); err != nil {
			return nil, fmt.Errorf("%w, so %w", errLossy, err)
		}
	}
	d.Snapshot, d.Bytes, err = zookeeper.WriteFolder(disk.OSFS{}, filepath.ToSlash(e.dir), s.tree, options("writing"))
	if err != nil {
		return nil, err
	}
	e.last, e.before = d.Snapshot, backup.Info{Ensemble: s.ensemble, Zxid: s.tree.LastZxid()}
	if e.myID != 0 {
		s.myID = strconv.AppendUint(nil, uint64(e.myID), 10)
	}
	if s.myID != nil {
		if err := disk.WriteFileAtomic(disk.OSFS{}, filepath.ToSlash(filepath.Join(e.dir, "myid")), append(s.myID, '\n')); err != nil {
			return nil, err
		}
	}
	d.fill(e, s)
	return d, nil
}

// load builds the tree in this process. The server only sends a snapshot, so the export uses this process's memory rather than the
// server's.
func (e *exportRun) load(ctx context.Context) (state, error) {
	if len(e.data) > 0 {
		return e.loadStopped()
	}
	port, err := adminport.Find(ctx, e.adminOptions)
	if err != nil {
		return state{}, err
	}
	resp, err := port.Do(ctx, http.MethodGet, "/backup", nil, nil)
	if err != nil {
		return state{}, err
	}
	defer resp.Body.Close()
	name := "from " + port.String()
	in, err := backup.OpenSource(&download{resp.Body, resp.ContentLength}, name)
	if err != nil {
		return state{}, err
	}
	if err := checkContinues(e.before, in.Info()); err != nil {
		return state{}, errors.Join(err, in.Close())
	}
	if e.alreadyExported(in.Info().Zxid) {
		return state{}, errors.Join(errUnchanged, in.Close())
	}
	t, info, err := in.Tree(name, func(done, total int64) {
		e.pace.rest(ctx)
		e.line.Show("reading: %d%%", done*100/max(total, 1))
	})
	return state{tree: t, at: info.Time, from: port.String(), ensemble: info.Ensemble}, err
}

// alreadyExported reports whether the state at the given zxid has already been exported and the exported file still exists.
func (e *exportRun) alreadyExported(last messages.Zxid) bool {
	if filepath.Base(e.last) != zookeeper.SnapshotName(last) {
		return false
	}
	_, err := os.Stat(e.last)
	return err == nil
}

// download is a backup that is being received from a server.
type download struct {
	io.ReadCloser
	size int64
}

// Size implements snapshot.Source.
func (a *download) Size() (int64, error) { return a.size, nil }

func (e *exportRun) loadDir(name string) (state, error) {
	if err := keeperfiles.Check(disk.OSFS{}, name); err != nil {
		return state{}, err
	}
	data, log := name, ""
	if stat, err := os.Stat(name); err == nil && !stat.IsDir() {
		conf, _, err := operate.LoadConfig(name, nil, nil)
		if err != nil {
			return state{}, cmdline.UsageError{Err: err}
		}
		data, log = conf.Data.Dir, conf.Data.LogDir
	}
	t, stopped, err := persistence.LoadStopped(disk.OSFS{}, filepath.ToSlash(data), filepath.ToSlash(log), e.warn,
		func(p persistence.Progress) {
			e.line.Show("reading the %s of %s: %d%%", p.Phase, data, p.Done*100/max(p.Total, 1))
		})
	if err != nil {
		return state{}, err
	}
	s := state{tree: t, from: data, epoch: stopped.Current, dataLost: stopped.DataLost}
	if s.ensemble, err = persistence.ReadEnsembleID(disk.OSFS{}, filepath.ToSlash(data)); err != nil {
		return state{}, errors.Join(err, stopped.Close())
	}
	if id, err := limited.ReadText(filepath.Join(data, "myid"), limited.Text); err == nil {
		s.myID = bytes.TrimSpace(id)
	}
	return s, stopped.Close()
}

func (e *exportRun) warn(text string) {
	e.line.Done()
	fmt.Fprintln(e.cmd.ErrOrStderr(), "warning:", text)
}
