package tlsconfig

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/troupekeeper/troupe/actors/security/tlsconfig/revocation"
)

// readLists reads the CRLs in a file or directory.
func (o Options) readLists(f files) (lists []*revocation.List, err error) {
	if o.CRLFile == "" {
		return nil, nil
	}
	text, err := f.read(o.CRLFile)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCRL, err)
	}
	paths := []string{o.CRLFile}
	if f[o.CRLFile].info.IsDir() {
		paths = nil
		for name := range strings.Lines(string(text)) {
			paths = append(paths, filepath.Join(o.CRLFile, strings.TrimSuffix(name, "\n")))
		}
	}
	for _, path := range paths {
		text, err := f.read(path)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrCRL, err)
		}
		more, err := revocation.ParseLists(text)
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrCRL, path, err)
		}
		lists = append(lists, more...)
	}
	if len(lists) == 0 {
		return nil, fmt.Errorf("%w: %s: the directory contains no files", ErrCRL, o.CRLFile)
	}
	return lists, nil
}
