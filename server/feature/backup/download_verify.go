package backup

import (
	"fmt"
	"io"

	file "github.com/troupekeeper/troupe/persistence/backup"
)

// copyVerified copies a backup of the given size and verifies it on the way, for clients such as browsers that cannot do so. It writes the
// last byte only after the verification has succeeded, so a complete copy is a valid backup.
func copyVerified(to io.Writer, from io.Reader, size int64, name string) error {
	source := &verifiedCopy{to: to, from: from, size: size}
	reader, err := file.OpenSource(source, name)
	if err == nil {
		_, err = reader.Verify(name)
	}
	if err != nil {
		return err
	}
	if source.read != size {
		return fmt.Errorf("backup %s has %d bytes instead of %d", name, source.read, size)
	}
	_, err = to.Write([]byte{source.last})
	return err
}

// verifiedCopy is a snapshot.Source that forwards everything that is read from it, except the last byte.
type verifiedCopy struct {
	to         io.Writer
	from       io.Reader
	size, read int64
	last       byte
}

// Read implements io.Reader.
func (c *verifiedCopy) Read(b []byte) (int, error) {
	n, err := c.from.Read(b)
	forward := min(int64(n), max(c.size-1-c.read, 0))
	if c.read += int64(n); n > 0 {
		c.last = b[n-1]
	}
	if _, err := c.to.Write(b[:forward]); err != nil {
		return 0, err
	}
	return n, err
}

// Size implements snapshot.Source.
func (c *verifiedCopy) Size() (int64, error) { return c.size, nil }

// Close implements io.Closer. The stream belongs to the caller of copyVerified.
func (c *verifiedCopy) Close() error { return nil }
