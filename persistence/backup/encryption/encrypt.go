package encryption

import (
	"io"
	"strings"

	"filippo.io/age"
)

// Suffix ends the name of an encrypted file.
const Suffix = ".age"

// Magic starts every encrypted file.
const Magic = "age-encryption.org/v1\n"

// The format adds a tag to each chunk of the contents. An empty file has one chunk.
const (
	chunkBytes = 64 << 10
	tagBytes   = 16
)

// IsBackup reports whether a name is that of a backup, plain or encrypted.
func IsBackup(name string) bool {
	return strings.HasSuffix(strings.TrimSuffix(name, Suffix), ".backup")
}

// Name returns the name under which a file is stored.
func (k *Keys) Name(plain string) string {
	if k == nil {
		return plain
	}
	return plain + Suffix
}

// Size returns the size with which contents of the given size are stored.
func (k *Keys) Size(plain int64) int64 {
	if k == nil {
		return plain
	}
	return k.ring.Load().emptySize + plain + max(plain-1, 0)/chunkBytes*tagBytes
}

// Encrypt returns a reader of the stored form of some contents.
func (k *Keys) Encrypt(plain io.Reader) (io.Reader, error) {
	if k == nil {
		return plain, nil
	}
	return age.EncryptReader(plain, k.ring.Load().recipient)
}

// Write writes the stored form of the contents that write produces.
func (k *Keys) Write(to io.Writer, write func(plain io.Writer) error) error {
	if k == nil {
		return write(to)
	}
	w, err := age.Encrypt(to, k.ring.Load().recipient)
	if err == nil {
		err = write(w)
	}
	if err != nil {
		return err
	}
	return w.Close()
}
