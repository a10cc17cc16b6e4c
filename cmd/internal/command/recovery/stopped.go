package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/cmd/internal/operate"
	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/persistence"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/keeperfiles"
	"github.com/troupekeeper/troupe/persistence/limited"
	"github.com/troupekeeper/troupe/server/config"
	"github.com/troupekeeper/troupe/server/feature/recovery"
	"github.com/troupekeeper/troupe/server/tool/adminport"
	"github.com/troupekeeper/troupe/server/tool/cmdline"
)

// dataDir describes the data directories of a stopped server.
type dataDir struct {
	id        messages.ServerID
	data, log string
	conf      *config.Config // nil if only the directory was specified
	*persistence.Stopped
}

// stopped compares the data directories of stopped servers and stores the recovery order in the one with the newest data.
func (c *command) stopped(ctx context.Context, configs []string) error {
	for _, id := range c.with {
		if id < 1 || id > messages.MaxServerID {
			return cmdline.Usagef("recover: invalid --with %d: server ids range from 1 to %d", id, messages.MaxServerID)
		}
	}
	var dirs []*dataDir
	defer func() {
		for _, f := range dirs {
			_ = f.Close()
		}
	}()
	for _, find := range c.locators(configs) {
		f, err := find()
		if err == nil {
			f.Stopped, err = persistence.Inspect(disk.OSFS{}, f.data, f.log, c.warn)
		}
		if err != nil {
			return fmt.Errorf("recover: %w", err)
		}
		dirs = append(dirs, f)
		if i := slices.IndexFunc(dirs, func(o *dataDir) bool { return o.id == f.id }); dirs[i] != f {
			return cmdline.Usagef("recover: %s and %s both belong to server %d: specify only "+
				"one", dirs[i].data, f.data, f.id)
		}
	}
	if c.withdraw {
		return c.withdrawOrders(dirs)
	}
	return c.storeOrder(ctx, dirs)
}

func (c *command) storeOrder(ctx context.Context, dirs []*dataDir) error {
	access, err := c.HTTP(c.cmd)
	if err != nil {
		return err
	}
	var r recovery.Report
	var order *persistence.RecoveryOrder
	var best *dataDir
	decide := func() error {
		states, err := c.states(ctx, dirs, access)
		r, order = recovery.DecideAccepting(states, time.Now().UnixMilli(), c.loss)
		if i := slices.IndexFunc(dirs, func(f *dataDir) bool { return f.id == r.DataOf }); i >= 0 {
			best = dirs[i]
		} else if r.Possible {
			r.Possible = false
			r.Obstacle = fmt.Sprintf("Server %d is running and has the newest data: start the stopped servers, then use troupe recover "+
				"--server", r.DataOf)
		}
		return err
	}
	agreed, err := c.agree(ctx, &r, func() string { return best.data }, decide)
	if err != nil || !agreed {
		return err
	}
	order.Clients = c.namedServers()
	if err := best.OrderRecovery(order); err != nil {
		return err
	}
	return c.Print(c.cmd, r, func(w io.Writer) {
		fmt.Fprintf(w, "\nThe recovery order is stored in %s. Leave every zoo.cfg unchanged, start server %d with this release, then start the "+
			"other survivors.\n",
			best.data, best.id)
		fmt.Fprintln(w, "The server tries to contact the lost members again before it executes the order. Until it starts, --withdraw removes "+
			"the order.")
	})
}

// states returns the recovery states from three sources: the data directories, the members that respond at any known address, and the
// servers listed in --with.
func (c *command) states(ctx context.Context, dirs []*dataDir, access adminport.Options) (states []recovery.State, err error) {
	var book recovery.AddressBook
	var conf *config.Config
	for _, f := range dirs {
		own, _ := f.Members.Member(f.id)
		book.ClientPort = cmp.Or(book.ClientPort, own.ClientPort, own.SecurePort)
		if f.conf != nil {
			conf, book.ClientPort = f.conf, cmp.Or(book.ClientPort, max(f.conf.Client.Port, 0), max(f.conf.Client.SecurePort, 0))
			f.Kept.Configured = f.conf.Ensemble.Membership
		}
		states = append(states, recovery.StateOf(f.id, f.Stopped))
	}
	book.ClientPort = cmp.Or(book.ClientPort, defaultClientPort)
	book.AddStopped(stoppedOf(dirs)...)
	book.AddClients(c.namedServers())
	seen, err := survey(ctx, conf, access, book.Addresses)
	states = append(states, seen...)
	for _, id := range c.with {
		states = append(states, recovery.Unseen(messages.ServerID(id)))
	}
	return states, err
}

// defaultClientPort is used for a member if neither its server line nor a zoo.cfg specifies a client port.
const defaultClientPort = 2181

func stoppedOf(dirs []*dataDir) (all []*persistence.Stopped) {
	for _, f := range dirs {
		all = append(all, f.Stopped)
	}
	return all
}

// withdrawn is the output of --withdraw --json.
type withdrawn struct {
	Directories []string `json:"withdrawn"` // directories that held an order
}

// withdrawOrders removes stored recovery orders. It fails if it finds none, because that means that the order is in another directory
// or has already been executed.
func (c *command) withdrawOrders(dirs []*dataDir) error {
	var done withdrawn
	for _, f := range dirs {
		found, err := f.WithdrawRecovery()
		if err != nil {
			return fmt.Errorf("recover: %w", err)
		}
		if found {
			done.Directories = append(done.Directories, f.data)
		}
	}
	if len(done.Directories) == 0 {
		return errors.New("recover: no stored recovery order was found: it is in another server's directory, has already been executed, or was " +
			"withdrawn")
	}
	return c.Print(c.cmd, done, func(w io.Writer) {
		fmt.Fprintf(w, "The recovery order in %s is withdrawn. The data is unchanged.\n", strings.Join(done.Directories, ", "))
	})
}

func (c *command) warn(text string) { fmt.Fprintln(c.cmd.ErrOrStderr(), "warning:", text) }

// locators returns one function per specified server that locates its data directories.
func (c *command) locators(configs []string) (find []func() (*dataDir, error)) {
	for _, name := range configs {
		find = append(find, func() (*dataDir, error) {
			conf, _, err := operate.LoadConfig(name, nil, nil)
			if err != nil {
				return nil, cmdline.UsageError{Err: err}
			}
			return &dataDir{id: messages.ServerID(conf.Ensemble.MyID), data: conf.Data.Dir, log: conf.Data.LogDir, conf: conf}, nil
		})
	}
	for _, dir := range c.dirs {
		find = append(find, func() (*dataDir, error) {
			if err := keeperfiles.Check(disk.OSFS{}, dir); err != nil {
				return nil, err
			}
			s, err := limited.ReadText(filepath.Join(dir, "myid"), limited.Text)
			if errors.Is(err, os.ErrNotExist) {
				return nil, fmt.Errorf("%s has no myid file: specify the server's zoo.cfg instead", dir)
			}
			if err != nil {
				return nil, err
			}
			id, err := strconv.ParseUint(strings.TrimSpace(string(s)), 10, 8)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", filepath.Join(dir, "myid"), err)
			}
			return &dataDir{id: messages.ServerID(id), data: dir}, nil
		})
	}
	return find
}
