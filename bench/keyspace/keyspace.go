package keyspace

import "fmt"

// ParseDigits reads a decimal number of at most nine digits.
func ParseDigits(b []byte) (n uint32, ok bool) {
	for _, c := range b {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = n*10 + uint32(c-'0')
	}
	return n, len(b) > 0 && len(b) <= 9
}

// Keyspace names the znodes of a run and what they hold.
//
// Key k is the node Root/dddd/kkkkkkkk with dddd = k/1000, so no directory has
// more than 1000 children, unless PerDir says so, and a path has the same length for every key.
type Keyspace struct {
	// Root is the parent of everything that the generator creates, "/bench" by
	// default. It must be an absolute path without a slash at its end.
	Root string
	// Count is the number of keys, 1 to KeysMax.
	Count int
	// ValueBytes is the size of each value.
	ValueBytes int
	// PerDir is how many keys a directory holds, 0 for 1000.
	PerDir int
}

const (
	// KeysMax is the largest Count: four digits of directory.
	KeysMax = keysPerDir * 10000
	// ValueBytesMax is the largest ValueBytes.
	ValueBytesMax = 16 << 20

	// KeyDigits is the length of the name of a key's node.
	KeyDigits = 8

	keysPerDir = 1000
	dirDigits  = 4
	// keySuffixBytes is the length of "/dddd/kkkkkkkk".
	keySuffixBytes = 1 + dirDigits + 1 + KeyDigits
)

// Validate returns an error that names the field and its allowed range.
func (k Keyspace) Validate() error {
	switch {
	case len(k.Root) < 2 || k.Root[0] != '/' || k.Root[len(k.Root)-1] == '/':
		return fmt.Errorf("invalid root %q: must be an absolute path below /, such as /bench", k.Root)
	case k.Count < 1 || k.Count > KeysMax:
		return fmt.Errorf("invalid number of keys %d: must be 1 to %d", k.Count, KeysMax)
	case k.PerDir != 0 && (k.PerDir < keysPerDir || k.PerDir > KeysMax):
		return fmt.Errorf("invalid number of keys per directory %d: must be %d to %d, or 0", k.PerDir, keysPerDir, KeysMax)
	case k.ValueBytes < 0 || k.ValueBytes > ValueBytesMax:
		return fmt.Errorf("invalid value size %d: must be 0 to %d bytes", k.ValueBytes, ValueBytesMax)
	}
	return nil
}

// Dirs returns the number of directories that hold the keys.
func (k Keyspace) Dirs() int { return (k.Count + k.perDir() - 1) / k.perDir() }

func (k Keyspace) perDir() int {
	if k.PerDir == 0 {
		return keysPerDir
	}
	return k.PerDir
}

// InDir returns the first key of a directory and how many keys it holds.
func (k Keyspace) InDir(dir uint32) (first uint32, count int) {
	first = dir * uint32(k.perDir())
	return first, min(k.perDir(), k.Count-int(first))
}

// DirBytes is the length of every directory's path.
func (k Keyspace) DirBytes() int { return len(k.Root) + 1 + dirDigits }

// AppendDir appends the path of a directory, without a length.
func (k Keyspace) AppendDir(b []byte, dir uint32) []byte {
	return appendDigits(append(append(b, k.Root...), '/'), dir, dirDigits)
}

// NumberedDir is the parent of all sequential nodes.
func (k Keyspace) NumberedDir() string { return k.Root + "/numbered" }

// NumberedPrefix is what the server appends the number of a sequential node to.
func (k Keyspace) NumberedPrefix(key uint32) string {
	return string(append(appendDigits([]byte(k.NumberedDir()+"/"), key, KeyDigits), '-'))
}

// Dir returns the path of directory d.
func (k Keyspace) Dir(d int) string { return string(k.AppendDir(nil, uint32(d))) }

// Path returns the path of a key.
func (k Keyspace) Path(key uint32) string {
	return string(k.AppendPath(nil, key))
}

// PathBytes is the length of every key's path.
func (k *Keyspace) PathBytes() int { return len(k.Root) + keySuffixBytes }

// AppendPath appends the path itself, without a length.
func (k *Keyspace) AppendPath(b []byte, key uint32) []byte {
	dir := key / keysPerDir
	if k.PerDir != 0 {
		dir = key / uint32(k.PerDir)
	}
	b = append(b, k.Root...)
	b = append(b, '/')
	b = appendDigits(b, dir, dirDigits)
	b = append(b, '/')
	return appendDigits(b, key, KeyDigits)
}

// KeyOf finds the key whose path this is.
func (k *Keyspace) KeyOf(path []byte) (key uint32, ok bool) {
	if len(path) != k.PathBytes() {
		return 0, false
	}
	key, ok = ParseDigits(path[len(path)-KeyDigits:])
	var buf [128]byte
	return key, ok && string(k.AppendPath(buf[:0], key)) == string(path)
}

// appendDigits appends v with exactly n decimal digits.
func appendDigits(b []byte, v uint32, n int) []byte {
	for range n {
		b = append(b, '0')
	}
	for i := len(b) - 1; v > 0 && i >= len(b)-n; i-- {
		b[i] = byte('0' + v%10)
		v /= 10
	}
	return b
}
