package terminal

import (
	"bytes"
	"strings"
	"unicode/utf8"
)

// key is a character, a control character as sent by the terminal, or one of the constants below.
type key rune

const (
	keyEscape key = -1 - iota
	keyUnknown
	keyPaste // its text is in keyReader.pasted
	keyUp
	keyDown
	keyLeft
	keyRight
	keyHome
	keyEnd
	keyDelete
	keyWordLeft
	keyWordRight
	keyDeleteWord
	keyCutWord
)

const (
	ctrlA, ctrlB, ctrlC, ctrlD, ctrlE, ctrlF, ctrlG, ctrlH key = 1, 2, 3, 4, 5, 6, 7, 8
	tab, lineFeed, ctrlK, ctrlL, enter, ctrlN, ctrlP       key = 9, 10, 11, 12, 13, 14, 16
	ctrlR, ctrlT, ctrlU, ctrlW, ctrlY, escape, backspace   key = 18, 20, 21, 23, 25, 27, 127

	pasteBegin, pasteEnd = "[200~", "\x1b[201~"
)

// sequences maps escape sequences, without the leading escape character, to keys.
var sequences = map[string]key{
	"[A": keyUp, "[B": keyDown, "[C": keyRight, "[D": keyLeft, "[H": keyHome, "[F": keyEnd,
	"OA": keyUp, "OB": keyDown, "OC": keyRight, "OD": keyLeft, "OH": keyHome, "OF": keyEnd,
	"[1~": keyHome, "[7~": keyHome, "[4~": keyEnd, "[8~": keyEnd, "[3~": keyDelete,
	"[1;5C": keyWordRight, "[1;5D": keyWordLeft, "[1;3C": keyWordRight, "[1;3D": keyWordLeft, "Oc": keyWordRight, "Od": keyWordLeft,
}

// altKeys maps characters typed with the Alt key to editing keys.
var altKeys = map[byte]key{'b': keyWordLeft, 'f': keyWordRight, 'd': keyDeleteWord, byte(backspace): keyCutWord, byte(ctrlH): keyCutWord}

// source provides the terminal's input.
type source interface {
	Read(p []byte) (int, error)
	// ReadSoon reads the input that arrives within a short timeout, and returns 0 bytes if there is none. This distinguishes the Escape
	// key from the start of an escape sequence, whose remaining bytes follow immediately.
	ReadSoon(p []byte) (int, error)
}

// keyReader decodes bytes into keys.
type keyReader struct {
	in     source
	buf    []byte // bytes read but not yet decoded
	pasted string
}

// waiting reports whether more keys are already buffered.
func (k *keyReader) waiting() bool { return len(k.buf) > 0 }

func (k *keyReader) next() (key, error) {
	for !utf8.FullRune(k.buf) {
		if _, err := k.fill(k.in.Read); err != nil {
			return 0, err
		}
	}
	if k.buf[0] == byte(escape) {
		return k.escape()
	}
	r, size := utf8.DecodeRune(k.buf)
	k.buf = k.buf[size:]
	if r == utf8.RuneError {
		return keyUnknown, nil
	}
	return key(r), nil
}

func (k *keyReader) fill(read func([]byte) (int, error)) (int, error) {
	var more [4096]byte
	n, err := read(more[:])
	k.buf = append(k.buf, more[:n]...)
	if n > 0 {
		err = nil
	}
	return n, err
}

func (k *keyReader) escape() (key, error) {
	if len(k.buf) == 1 {
		if _, err := k.fill(k.in.ReadSoon); err != nil {
			return 0, err
		}
	}
	if len(k.buf) > 1 {
		if k.buf[1] == '[' || k.buf[1] == 'O' {
			return k.sequence()
		}
		if alt, ok := altKeys[k.buf[1]]; ok {
			k.buf = k.buf[2:]
			return alt, nil
		}
	}
	k.buf = k.buf[1:]
	return keyEscape, nil
}

// sequence reads an escape sequence up to its final character, which is the first that is neither a digit nor punctuation.
func (k *keyReader) sequence() (key, error) {
	end := 2
	for {
		for end < len(k.buf) && k.buf[end] >= ' ' && k.buf[end] < '@' {
			end++
		}
		if end < len(k.buf) {
			break
		}
		n, err := k.fill(k.in.ReadSoon)
		if err != nil {
			return 0, err
		}
		if n == 0 { // a lone Escape that the user typed
			k.buf = k.buf[1:]
			return keyEscape, nil
		}
	}
	if k.buf[end] < ' ' { // another key interrupted the sequence
		k.buf = k.buf[end:]
		return keyUnknown, nil
	}
	name := string(k.buf[1 : end+1])
	k.buf = k.buf[end+1:]
	if name == pasteBegin {
		return k.paste()
	}
	if found, ok := sequences[name]; ok {
		return found, nil
	}
	return keyUnknown, nil
}

// paste reads bracketed paste text. If the end marker never arrives, Ctrl-C aborts.
func (k *keyReader) paste() (key, error) {
	from := 0
	for {
		if i := bytes.Index(k.buf[from:], []byte(pasteEnd)); i >= 0 {
			text := string(k.buf[:from+i])
			k.buf = k.buf[from+i+len(pasteEnd):]
			k.pasted = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
			return keyPaste, nil
		}
		if bytes.HasSuffix(k.buf, []byte{byte(ctrlC)}) {
			k.buf = nil
			return ctrlC, nil
		}
		from = max(0, len(k.buf)-len(pasteEnd)+1)
		if _, err := k.fill(k.in.Read); err != nil {
			return 0, err
		}
	}
}
