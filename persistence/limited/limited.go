package limited

import (
	"fmt"
	"io"
	"os"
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
