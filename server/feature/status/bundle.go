package status

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/server/internal/access"
	"github.com/troupekeeper/troupe/server/members"
)

const (
	// callBundle is the name of the call that returns a member's part of a support bundle as a tar stream.
	callBundle = "status-bundle"
	// bundleTimeout is how long the members may take for their parts.
	bundleTimeout = 30 * time.Second
	// maxBundlePart is the size limit of a member's part, in bytes. Goroutine stacks make up most of it.
	maxBundlePart = 64 << 20
	// bundleDir is the top-level directory of a bundle, so that unpacking does not scatter files.
	bundleDir = "troupe-status/"
	// Contents is the file that lists a bundle's contents. It is written last, so a bundle without it is incomplete.
	Contents = bundleDir + "CONTENTS.txt"
)

// Bundle writes a support bundle: a gzipped tar archive with the report and the files of each member that responds. flush, which may be
// nil, is called whenever more data is ready for the reader.
func (c *Collector) Bundle(ctx context.Context, to io.Writer, flush func()) error {
	zip := gzip.NewWriter(to)
	b := &bundle{tar: tar.NewWriter(zip), now: time.UnixMilli(c.env.Runtime.Clock.WallMs()).UTC()}
	b.visible = access.NewFilter(c.env.View(), c.env.Auth, access.CallerOf(ctx))
	b.secrets = access.SecretsOfAll(c.env.Stages)
	ctx, cancel := context.WithTimeout(ctx, bundleTimeout)
	defer cancel()
	fmt.Fprintf(&b.contents, "Created at %s by %s (%s).\n"+
		"Passwords and keys are replaced by asterisks. The logs contain client addresses and node paths.\n\n",
		b.now.Format(time.RFC3339), (&Member{ID: c.env.Members.Self()}).name(), c.env.Build.Text)
	parts := make(chan part)
	ids := c.env.Members.IDs()
	for _, id := range ids { // the members prepare their parts while the report is built
		go func() {
			text, err := c.part(ctx, id)
			select {
			case parts <- part{id, text, err}:
			case <-ctx.Done():
			}
		}()
	}
	report := c.Redact(ctx, c.Report(ctx))
	b.add("status.json", "the status of all members, as printed by troupe status --json", document(report))
	next := func() error {
		err := errors.Join(b.err, b.tar.Flush(), zip.Flush())
		if flush != nil {
			flush()
		}
		return err
	}
	for range ids {
		if err := next(); err != nil {
			return err
		}
		select {
		case p := <-parts:
			b.member(p)
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	b.add(strings.TrimPrefix(Contents, bundleDir), "", b.contents.Bytes())
	return errors.Join(b.err, b.tar.Close(), zip.Close())
}

// part is one member's part of a bundle.
type part struct {
	id   messages.ServerID
	text []byte
	err  error
}

func (c *Collector) part(ctx context.Context, id messages.ServerID) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, bundleTimeout-callTimeout)
	defer cancel()
	r, err := c.env.Members.Call(ctx, id, callBundle, nil, nil)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(io.LimitReader(r, maxBundlePart))
}

// bundle is an archive that is being written.
type bundle struct {
	tar      *tar.Writer
	now      time.Time
	visible  *access.Filter
	secrets  access.SecretFilter
	contents bytes.Buffer
	err      error // errors so far
}

// add writes a file to the archive and lists it in the contents.
func (b *bundle) add(name, about string, text []byte) {
	if about != "" {
		fmt.Fprintf(&b.contents, "%-28s %s\n", name, about)
	}
	b.err = errors.Join(b.err, writeFile(b.tar, bundleDir+name, "", b.now, withoutStageSettings(b.secrets, name, text)))
}

func writeFile(t *tar.Writer, name, about string, at time.Time, text []byte) error {
	h := &tar.Header{Typeflag: tar.TypeReg, Name: name, Size: int64(len(text)), Mode: 0o600, ModTime: at, Format: tar.FormatPAX}
	if about != "" {
		h.PAXRecords = map[string]string{aboutRecord: about}
	}
	if err := t.WriteHeader(h); err != nil {
		return err
	}
	_, err := t.Write(text)
	return err
}

// aboutRecord is the PAX record that carries a file's description from a member to the contents list.
const aboutRecord = "TROUPE.about"

// member adds a member's part, even if it is incomplete.
func (b *bundle) member(p part) {
	dir := fmt.Sprintf("server-%d/", p.id)
	if p.id == 0 {
		dir = "server/"
	}
	files := tar.NewReader(bytes.NewReader(p.text))
	for {
		h, err := files.Next()
		if err == nil {
			var text []byte
			if text, err = io.ReadAll(files); err == nil {
				text, note := withoutHiddenNames(b.visible, h.Name, text)
				b.add(dir+h.Name, h.PAXRecords[aboutRecord]+note, text)
				continue
			}
		}
		if !errors.Is(err, io.EOF) {
			p.err = errors.Join(p.err, err)
		}
		break
	}
	if p.err == nil {
		return
	}
	why := members.Problem(p.err, callTimeout)
	b.add(dir+"MISSING.txt", "some files are missing: "+why, []byte(why+"\n"))
}

// document encodes v as indented JSON.
func document(v any) []byte {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return []byte(err.Error())
	}
	return append(text, '\n')
}
