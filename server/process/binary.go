package process

import (
	"bytes"
	"debug/buildinfo"
	"debug/elf"
	"io"
	"os"
	"slices"
)

// isGoProgram reports whether the file is a readable Go binary.
func isGoProgram(path string) bool {
	_, err := buildinfo.ReadFile(path)
	return err == nil
}

func isExecutable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

// mentions reports whether the file is readable and contains text.
func mentions(path, text string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	chunk := make([]byte, 1<<20)
	for offset := int64(0); ; offset += int64(len(chunk) - len(text)) { // chunks overlap, because text may span two of them
		n, err := f.ReadAt(chunk, offset)
		if found := bytes.Contains(chunk[:n], []byte(text)); found || err != nil {
			return found
		}
	}
}

// isTruncated reports whether the file is an incomplete ELF binary. The kernel executes such a file, and the process then crashes.
func isTruncated(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	magic := make([]byte, len(elf.ELFMAG))
	if _, err := io.ReadFull(f, magic); err != nil || string(magic) != elf.ELFMAG {
		return false
	}
	binary, err := elf.NewFile(f)
	return err != nil || slices.ContainsFunc(binary.Progs, func(segment *elf.Prog) bool {
		if segment.Filesz == 0 {
			return false
		}
		_, err := segment.ReadAt(magic[:1], int64(segment.Filesz)-1)
		return err != nil
	})
}
