package zookeeper

import (
	"errors"
	"io"
	"path"
	"strings"
	"testing"

	"github.com/troupekeeper/troupe/persistence/disk"
)

// small returns a model with two snapshots and a few logs. It has digests if the seed is even.
func small(t testing.TB, seed uint64) *model {
	m := newModel(t, seed)
	m.states[m.tree.Digest()] = true
	m.digests = seed%2 == 0
	m.compress = true
	m.still = !m.digests // without digests, the reader cannot tell how far the log must reach
	for range 2 {
		for range 6 {
			m.step()
		}
		m.snapshot()
	}
	for range 6 {
		m.step()
	}
	m.rollLog()
	return m
}

func (m *model) files() map[string][]byte {
	m.Helper()
	dir, files := path.Join(modelDir, versionDir), map[string][]byte{}
	names, err := m.fs.ReadDir(dir)
	if err != nil {
		m.Fatal(err)
	}
	for _, name := range names {
		f, err := m.fs.Open(path.Join(dir, name))
		if err != nil {
			m.Fatal(err)
		}
		if files[name], err = io.ReadAll(f); err != nil || f.Close() != nil {
			m.Fatal(err)
		}
	}
	return files
}

// TestEachCut truncates each file at every second offset, with even offsets in one directory and odd offsets in another. Reading must
// produce the correct tree or an error. Only the last log may end early, because that cannot be detected.
func TestEachCut(t *testing.T) {
	for seed := range uint64(2) {
		m := small(t, seed)
		files := m.files()
		last := ""
		for name := range files {
			if strings.HasPrefix(name, logPrefix) && (len(name) > len(last) || len(name) == len(last) && name > last) {
				last = name
			}
		}
		for name, b := range files {
			for n := int(seed); n < len(b); n += 2 {
				m.write(name, b[:n])
				if s, err := m.read(); err != nil {
					if !errors.Is(err, disk.ErrDamaged) {
						t.Errorf("seed %d, %s cut at %d: %v", seed, name, n, err)
					}
				} else if sum := s.Tree.Digest(); sum != m.tree.Digest() && (name != last || !m.states[sum]) {
					t.Fatalf("seed %d, %s cut at %d of %d: a tree at %v that never was, %q", seed, name, n, len(b), s.Last, s.Notices)
				}
			}
			m.write(name, b)
		}
	}
}

// TestEachByteFlipped flips a bit in every second byte, with even offsets in one directory and odd offsets in another. Reading must
// produce the correct tree or an error.
func TestEachByteFlipped(t *testing.T) {
	for seed := range uint64(2) {
		m := small(t, seed)
		for name, b := range m.files() {
			for i := int(seed); i < len(b); i += 2 {
				bit := byte(1) << ((uint64(i) + seed) % 8)
				b[i] ^= bit
				m.write(name, b)
				if s, err := m.read(); err != nil {
					if !errors.Is(err, disk.ErrDamaged) {
						t.Errorf("seed %d, %s turned at %d: %v", seed, name, i, err)
					}
				} else if s.Tree.Digest() != m.tree.Digest() {
					t.Fatalf("seed %d, %s turned at %d of %d: a tree at %v, the true one is at %v, %q", seed, name, i, len(b), s.Last,
						m.tree.LastZxid(), s.Notices)
				}
				b[i] ^= bit
			}
			m.write(name, b)
		}
	}
}
