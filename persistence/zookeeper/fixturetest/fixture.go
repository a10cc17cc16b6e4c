package fixturetest

import (
	"archive/tar"
	"bytes"
	"embed"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"
)

//go:embed testdata/*.zst
var fixtures embed.FS

// Path decompresses NAME.zst into a temporary directory and returns the path of the file.
func Path(t testing.TB, name string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, Unpacked(t, name), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// Folder unpacks NAME.tar.zst into a temporary directory and returns the path of NAME in it. The test may modify the files.
func Folder(t testing.TB, name string) string {
	t.Helper()
	dir := t.TempDir()
	if err := extract(tar.NewReader(bytes.NewReader(Unpacked(t, name+".tar"))), dir); err != nil {
		t.Fatalf("failed to unpack the fixture %s: %v", name, err)
	}
	return filepath.Join(dir, name)
}

// extract writes an archive of directories and regular files into dir.
func extract(archive *tar.Reader, dir string) error {
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		data, err := io.ReadAll(archive)
		if err != nil {
			return err
		}
		if path := filepath.Join(dir, header.Name); header.Typeflag == tar.TypeDir {
			err = os.Mkdir(path, 0o755)
		} else {
			err = os.WriteFile(path, data, 0o644)
		}
		if err != nil {
			return err
		}
	}
}

// Unpacked returns the decompressed contents of NAME.zst.
func Unpacked(t testing.TB, name string) []byte {
	t.Helper()
	compressed, err := fixtures.ReadFile("testdata/" + name + ".zst")
	if err != nil {
		t.Fatal(err)
	}
	decoder, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer decoder.Close()
	data, err := decoder.DecodeAll(compressed, nil)
	if err != nil {
		t.Fatalf("failed to decompress the fixture %s: %v", name, err)
	}
	return data
}
