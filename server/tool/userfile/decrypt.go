package userfile

import (
	"errors"
	"fmt"
	"io"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
)

// decrypted is the plain contents of a stored file.
type decrypted struct {
	io.ReaderAt
	io.WriteCloser
}

// decrypt makes the Input return its plain contents if it is encrypted.
func (in *Input) decrypt(keys *encryption.Keys, want Kind) error {
	head := make([]byte, headSize)
	n, err := in.file.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if kind, _ := detect(head[:n]); kind != Encrypted {
		return nil
	}
	plain, err := keys.Decrypt(in.Name, in.file, in.size)
	if err != nil {
		return err
	}
	if n, err = plain.ReadAt(head, 0); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if kind, _ := detect(head[:n]); kind == Gzip || kind == Encrypted {
		return fmt.Errorf("%s contains %s: pipe it through age -d", in.Name, kind)
	}
	in.file = decrypted{plain, in.file}
	in.size = plain.Size()
	in.Spooled = true
	return checkKind(in.Name, head[:n], want, false)
}
