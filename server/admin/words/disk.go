package words

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"

	"github.com/troupekeeper/troupe/server/config"
)

// lsnpCommand reports the newest snapshot.
var lsnpCommand = command{run: runLsnp, Info: Info{
	Names: []string{"last_snapshot", "lsnp"},
	Help:  "Zxid (hexadecimal) and Unix time (seconds) of the newest snapshot. Both are -1 if there is no snapshot yet.",
}}

// lsnpResult describes the newest snapshot. Without one, both fields are -1, which Zxid shows as ffffffffffffffff.
type lsnpResult struct {
	Zxid      string `json:"zxid"` // hexadecimal, without 0x
	Timestamp int64  `json:"timestamp"`
}

func runLsnp(env *Environment, _ url.Values) (commandResult, error) {
	zxid, written, ok := env.LastSnap()
	if !ok {
		return lsnpResult{strconv.FormatUint(math.MaxUint64, 16), -1}, nil
	}
	return lsnpResult{strconv.FormatUint(uint64(zxid), 16), written.Unix()}, nil
}

// snapshotCommand takes a backup. The admin server handles it directly, because the response is the backup file.
var snapshotCommand = command{run: runHTTPOnly, Info: Info{
	Names: []string{"snapshot", "snap"}, idle: true, Guarded: true, Streams: true,
	Help: "Downloads a backup of the ensemble. With ?streaming=false, returns only its zxid and size as headers.",
	off:  func(c config.Admin) bool { return !c.SnapshotEnabled },
}}

func runHTTPOnly(*Environment, url.Values) (commandResult, error) {
	return nil, errors.New("this command is available only over HTTP")
}

// Off reports whether the configuration disables the command.
func (i Info) Off(c *config.Config) bool { return i.Status(c) == http.StatusServiceUnavailable }

// restoreCommand is ZooKeeper's restore command. It needs an HTTP request body, so package admin handles it.
var restoreCommand = command{run: runHTTPOnly, Info: Info{
	Names: []string{"restore", "rest"}, Post: true, idle: true, Guarded: true, Streams: true,
	Help: "Restores the whole ensemble from the backup in the request body. `troupe backup restore` previews the changes first.",
	off:  func(c config.Admin) bool { return !c.RestoreEnabled },
}}

// dirsCommand reports disk usage.
var dirsCommand = command{run: runDirs, Info: Info{
	word: "dirs", Names: []string{"dirs"},
	Help: "Disk usage of the snapshots and the transaction log, in bytes.",
}}

type dirsResult struct {
	Data int64 `json:"datadir_size"`
	Log  int64 `json:"logdir_size"`
}

func runDirs(env *Environment, _ url.Values) (commandResult, error) {
	snapshots, logs := env.Sizes()
	return dirsResult{Data: snapshots, Log: logs}, nil
}

func (r dirsResult) text(w *bytes.Buffer) {
	fmt.Fprintf(w, "datadir_size: %d\nlogdir_size: %d\n", r.Data, r.Log)
}
