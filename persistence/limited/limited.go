package limited

import (
	"fmt"
	"io"
	"os"

	"github.com/troupekeeper/troupe/messages/textfile"
)

// Size limits in bytes.
const (
	Text = 4 << 20  // passwords, tokens and settings
	Keys = 64 << 20 // certificates, keytabs and tickets; a CA's CRL can have many megabytes
)

// ReadFile is like os.ReadFile, but fails if there are more than limit bytes. The file may be a pipe or a device.
func ReadFile(name string, limit int64) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // the file is only read
	data, err := io.ReadAll(io.LimitReader(f, limit+1))
	if int64(len(data)) > limit {
		return nil, fmt.Errorf("read %s: file too large: the maximum is %d bytes", name, limit)
	}
	return data, err
}

// ReadText is like ReadFile, but decodes the contents with textfile.Decode.
func ReadText(name string, limit int64) ([]byte, error) {
	data, err := ReadFile(name, limit)
	if err != nil {
		return nil, err
	}
	if data, err = textfile.Decode(data); err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return data, nil
}
