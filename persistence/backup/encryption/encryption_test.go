package encryption_test

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"filippo.io/age"

	"github.com/troupekeeper/troupe/persistence/backup/encryption"
	"github.com/troupekeeper/troupe/persistence/disk"
	"github.com/troupekeeper/troupe/persistence/disktest"
)

const segment = "dir/log.0000000100000001"

func newKey(t *testing.T) string {
	t.Helper()
	text, err := encryption.Generate()
	disktest.Must(t, err)
	return string(text)
}

func parse(t *testing.T, texts ...string) *encryption.Keys {
	t.Helper()
	keys, err := encryption.Parse("keys.txt", []byte(strings.Join(texts, "")))
	disktest.Must(t, err)
	return keys
}

func contents(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func encrypt(t *testing.T, keys *encryption.Keys, plain []byte) []byte {
	t.Helper()
	var stored bytes.Buffer
	disktest.Must(t, keys.Write(&stored, func(w io.Writer) error {
		_, err := w.Write(plain)
		return err
	}))
	return stored.Bytes()
}

func store(t *testing.T, fsys disk.FS, keys *encryption.Keys, name string, plain []byte) {
	t.Helper()
	disktest.Must(t, disk.WriteFileAtomic(fsys, keys.Name(name), encrypt(t, keys, plain)))
}

func TestSizeIsExact(t *testing.T) {
	hybrid, err := age.GenerateHybridIdentity()
	disktest.Must(t, err)
	for _, keys := range []*encryption.Keys{nil, parse(t, newKey(t)), parse(t, hybrid.String())} {
		for _, size := range []int{0, 1, 65535, 65536, 65537, 131072, 131073} {
			r, err := keys.Encrypt(bytes.NewReader(contents(size)))
			disktest.Must(t, err)
			read, err := io.Copy(io.Discard, r)
			written := int64(len(encrypt(t, keys, contents(size))))
			if want := keys.Size(int64(size)); err != nil || read != want || written != want {
				t.Errorf("%d bytes are stored as %d and %d, want %d: %v", size, read, written, want, err)
			}
		}
	}
}

func TestKeyFiles(t *testing.T) {
	key := newKey(t)
	secret := strings.Fields(key)[len(strings.Fields(key))-1]
	want := parse(t, key).IDs()
	for _, text := range []string{secret, "\ufeff" + strings.ReplaceAll(key, "\n", " \r\n"), "\n\n  " + secret + "\t\n"} {
		if got := parse(t, text).IDs(); !slices.Equal(got, want) {
			t.Errorf("%q has the keys %v, want %v", text, got, want)
		}
	}
	public := strings.Fields(key)[len(strings.Fields(key))-2]
	for _, text := range []string{"", "# a comment\n", public, secret[:len(secret)-1], key + "password\n"} {
		_, err := encryption.Parse("keys.txt", []byte(text))
		if err == nil || !strings.Contains(err.Error(), "keys.txt") || strings.Contains(err.Error(), secret[16:30]) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestRotation(t *testing.T) {
	old := newKey(t)
	next := newKey(t)
	file := filepath.Join(t.TempDir(), "keys")
	disktest.Must(t, os.WriteFile(file, []byte(next), 0o600))
	keys, err := encryption.Load(file)
	disktest.Must(t, err)
	fsys := disktest.New(t, "dir")
	store(t, fsys, parse(t, old), segment, []byte("old"))
	if _, err := keys.FS(fsys).Open(segment); !errors.Is(err, encryption.ErrKey) {
		t.Fatalf("without the old key: %v", err)
	}
	disktest.Must(t, os.WriteFile(file, []byte(next+old), 0o600))
	disktest.Must(t, keys.Reload())
	disktest.Must(t, os.WriteFile(file, nil, 0o600))
	if keys.Reload() == nil {
		t.Error("an empty key file was accepted")
	}
	if got, err := disk.ReadSmallFile(keys.FS(fsys), segment, 10); string(got) != "old" {
		t.Errorf("with both keys: %q, %v", got, err)
	}
	stored := encrypt(t, keys, nil)
	if _, err := parse(t, next).Decrypt("new", bytes.NewReader(stored), int64(len(stored))); err != nil {
		t.Errorf("the first key does not encrypt: %v", err)
	}
}

// TestEveryMixOfForms stores a segment in each combination of forms and lengths, and reads and removes it with each kind of keys.
func TestEveryMixOfForms(t *testing.T) {
	right := parse(t, newKey(t))
	sizes := []int{0, 100, 70_000} // 0 means that the form is absent
	for _, keys := range []*encryption.Keys{right, parse(t, newKey(t)), nil} {
		for _, plain := range sizes {
			for _, encrypted := range sizes {
				checkMix(t, right, keys, plain, encrypted)
			}
		}
	}
}

func checkMix(t *testing.T, right, keys *encryption.Keys, plain, encrypted int) {
	t.Helper()
	fsys := disktest.New(t, "dir")
	if plain > 0 {
		store(t, fsys, nil, segment, contents(plain))
	}
	if encrypted > 0 {
		store(t, fsys, right, segment, contents(encrypted))
	}
	locked := encrypted > 0 && keys != right
	view := keys.FS(fsys)
	names, _ := view.ReadDir("dir")
	info, _ := view.Stat(segment)
	got, err := disk.ReadSmallFile(view, segment, 1<<20)
	switch size := max(plain, encrypted); {
	case size == 0:
		if !errors.Is(err, fs.ErrNotExist) || len(names) > 0 {
			t.Errorf("without a file: %v, %v", names, err)
		}
		return
	case locked && encrypted >= plain:
		if !errors.Is(err, encryption.ErrKey) || !strings.Contains(err.Error(), segment+".age") {
			t.Errorf("%d plain and %d locked bytes: %v", plain, encrypted, err)
		}
	case !bytes.Equal(got, contents(size)) || info.Size != int64(size):
		t.Errorf("%d plain and %d encrypted bytes: read %d of %d: %v", plain, encrypted, len(got), info.Size, err)
	}
	disktest.Must(t, view.Remove(segment))
	if left, _ := fsys.ReadDir("dir"); !slices.Equal(names, []string{filepath.Base(segment)}) || (len(left) > 0) != locked {
		t.Errorf("%d plain and %d encrypted bytes: listed %v, and the removal left %v", plain, encrypted, names, left)
	}
}

func TestDamageDiffersFromAFailedRead(t *testing.T) {
	keys := parse(t, newKey(t))
	stored := encrypt(t, keys, contents(200_000))
	read := func(stored io.ReaderAt, size int) error {
		plain, err := keys.Decrypt("file", stored, int64(size))
		if err == nil {
			_, err = io.Copy(io.Discard, plain)
		}
		return err
	}
	for _, offset := range []int{0, 150, 175, 200, 100_000, len(stored) - 1} {
		flipped := bytes.Clone(stored)
		flipped[offset] ^= 1
		for _, err := range []error{read(bytes.NewReader(flipped), len(stored)), read(bytes.NewReader(stored), offset)} {
			if !errors.Is(err, disk.ErrDamaged) {
				t.Errorf("damage at byte %d: %v", offset, err)
			}
		}
		if err := read(failing{stored, offset}, len(stored)); !errors.Is(err, syscall.EIO) || errors.Is(err, disk.ErrDamaged) {
			t.Errorf("a failed read at byte %d: %v", offset, err)
		}
	}
}

// failing is a file with one unreadable byte.
type failing struct {
	data []byte
	bad  int
}

func (f failing) ReadAt(b []byte, offset int64) (int, error) {
	if int(offset) <= f.bad && f.bad < int(offset)+len(b) {
		return 0, syscall.EIO
	}
	return bytes.NewReader(f.data).ReadAt(b, offset)
}
