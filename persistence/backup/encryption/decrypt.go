package encryption

import (
	"errors"
	"fmt"
	"io"

	"filippo.io/age"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// ErrKey reports that none of the keys decrypts a file.
var ErrKey = errors.New("is encrypted")

// Decrypt returns the contents of an encrypted file of the given size. name identifies it in errors.
func (k *Keys) Decrypt(name string, stored io.ReaderAt, size int64) (*io.SectionReader, error) {
	if k == nil {
		return nil, errNoKey(name)
	}
	plain, plainSize, err := age.DecryptReaderAt(source{stored}, size, k.ring.Load().identities...)
	if errors.As(err, new(*age.NoIdentityMatchError)) {
		return nil, fmt.Errorf("%s %w with a key that %s does not have, or its header is damaged: add that key to the end of the key file",
			name, ErrKey, k.file)
	}
	if err != nil {
		return nil, describe(name, 0, err)
	}
	return io.NewSectionReader(contents{name, plain}, 0, plainSize), nil
}

func errNoKey(name string) error {
	return fmt.Errorf("%s %w, but no key file is set: a server needs backup.keyFile, and a command --key-file or TROUPE_AGE_KEY_FILE",
		name, ErrKey)
}

// source marks the errors of a stored file, so that they can be distinguished from those of the decryption.
type source struct{ stored io.ReaderAt }

type readError struct{ error }

// ReadAt implements io.ReaderAt.
func (s source) ReadAt(b []byte, offset int64) (int, error) {
	n, err := s.stored.ReadAt(b, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		err = readError{err}
	}
	return n, err
}

// contents is a decrypted file.
type contents struct {
	name  string
	plain io.ReaderAt
}

// ReadAt implements io.ReaderAt.
func (c contents) ReadAt(b []byte, offset int64) (int, error) {
	n, err := c.plain.ReadAt(b, offset)
	if err != nil && !errors.Is(err, io.EOF) {
		err = describe(c.name, offset+int64(n), err)
	}
	return n, err
}

// describe converts an error of the library, at an offset in the contents.
func describe(name string, offset int64, err error) error {
	if failed := (readError{}); errors.As(err, &failed) {
		return failed.error
	}
	return &disk.DamageError{
		File: name, Offset: offset, What: fmt.Sprintf("the encrypted file is truncated or altered (%.200v)", err),
		Remedy: "restore the file from a copy, or use another backup",
	}
}
