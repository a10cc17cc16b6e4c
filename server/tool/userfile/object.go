package userfile

import (
	"bufio"
	"context"

	"github.com/troupekeeper/troupe/persistence/bucket"
	"github.com/troupekeeper/troupe/persistence/disk"
)

// openObject opens the object that an s3:// URL names. It is read in place, unless it is gzip data.
func (s Source) openObject(ctx context.Context, want Kind) (*Input, error) {
	if err := bucket.Check(s.Name); err != nil {
		return nil, err
	}
	object, err := bucket.Mount(ctx, disk.OSFS{}, s.Name).Open(s.Name)
	if err != nil {
		return nil, err
	}
	in := &stream{Reader: bufio.NewReader(object), name: s.Name}
	compressed, err := in.compressed()
	if err != nil {
		return nil, err
	}
	if compressed {
		return in.spool(true, want, s)
	}
	if err := in.checkHead(in.Reader, want, false); err != nil {
		return nil, err
	}
	size, err := object.Size()
	return &Input{Name: s.Name, file: object, size: size}, err
}
