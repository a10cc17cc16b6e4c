package servertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/rs/zerolog"

	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/server"
	"github.com/troupekeeper/troupe/server/config"
)

var errNoFaults = errors.New("this fault needs Options.Faults")

// inProcess is a member that runs in the test's process.
type inProcess struct {
	m      *Member
	server *server.Server
	log    *os.File
	disk   *Disk // nil without Options.Faults
	actors gate  // is closed while the member is paused
}

func startInProcess(m *Member) (instance, error) {
	conf, warnings, err := config.Load(m.ConfigFile(), nil, nil)
	if err != nil {
		return nil, err
	}
	for _, w := range warnings {
		if strings.HasPrefix(w.Text, "unknown key") {
			return nil, errors.New(w.String())
		}
	}
	p := &inProcess{m: m}
	if p.log, err = m.openLog(); err != nil {
		return nil, err
	}
	options := m.e.options
	o := server.Options{
		Config: conf, FS: m.FS, Stages: options.Stages, Clock: m.e.clock, Network: m.e.network.links(m),
		Log: zerolog.New(logWriter{p.log}).Level(zerolog.InfoLevel).With().Timestamp().Logger(),
	}
	if options.Faults {
		p.disk = &Disk{FS: m.FS}
		o.FS, o.Wrap = p.disk, p.pausable
	}
	if options.Change != nil {
		options.Change(m, &o)
	}
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	if o, err = server.Join(ctx, o); err == nil {
		p.server, err = server.New(o)
	}
	if err == nil {
		err = p.server.Start()
	}
	if err != nil {
		return nil, errors.Join(err, p.log.Close())
	}
	return p, nil
}

// logWriter ignores errors, because a goroutine of a stopped server may still log after the file is closed.
type logWriter struct{ file *os.File }

func (w logWriter) Write(line []byte) (int, error) {
	_, _ = w.file.Write(line)
	return len(line), nil
}

func (p *inProcess) pausable(_ string, inner actor.Actor) actor.Actor {
	return pausableActor{inner, &p.actors}
}

type pausableActor struct {
	inner actor.Actor
	gate  *gate
}

func (a pausableActor) Receive(ctx actor.Context) {
	a.gate.pass()
	a.inner.Receive(ctx)
}

func (p *inProcess) mode() (string, error) {
	role, ok := p.server.Serving()
	if !ok {
		return "", errors.New("it does not serve clients")
	}
	// A consumer of the change feed would miss the test's first writes if the feed started after them.
	if feed := p.server.Feed(); feed != nil {
		ctx, cancel := context.WithTimeout(context.Background(), maxPollInterval)
		defer cancel()
		if err := feed.Wait(ctx); err != nil {
			return "", fmt.Errorf("its change feed has not started: %w", err)
		}
	}
	return role.String(), nil
}

func (p *inProcess) stop() error {
	p.actors.open()
	if p.disk != nil {
		p.disk.Release()
	}
	p.server.Stop()
	return p.log.Close()
}

func (p *inProcess) discard() error { return p.stop() }

// kill fails the disk and breaks the links before it stops the server, so that the orderly shutdown has no effect on either.
func (p *inProcess) kill() error {
	if p.disk == nil {
		return errors.Join(errNoFaults, p.stop())
	}
	p.m.e.network.disconnect(p.m)
	p.disk.fail()
	if memory, ok := p.m.FS.(*disk.MemFS); ok {
		p.m.FS = memory.CrashClone(rand.New(rand.NewPCG(1, uint64(p.m.ID))))
	}
	return p.stop()
}

func (p *inProcess) pause(paused bool) error {
	if p.disk == nil {
		return errNoFaults
	}
	p.actors.set(paused)
	return nil
}

func (m *Member) inProcess() *inProcess {
	m.e.t.Helper()
	p, ok := m.instance().(*inProcess)
	if !ok {
		m.e.t.Fatalf("%v does not run in the test's process", m)
	}
	return p
}

// Server returns the server of a member that is running in the test's process.
func (m *Member) Server() *server.Server {
	m.e.t.Helper()
	return m.inProcess().server
}

// Disk returns the faults of the disk of a member that is running in the test's process. They end when the member stops.
func (m *Member) Disk() *Disk {
	m.e.t.Helper()
	p := m.inProcess()
	if p.disk == nil {
		m.e.t.Fatal(errNoFaults)
	}
	return p.disk
}
