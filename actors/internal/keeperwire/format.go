package keeperwire

import "encoding/binary"

// The protocol versions of a handshake.
const (
	versionCompression = 10
	versionXid64       = 11 // followed by the byte "compression"
	versionTracing     = 12 // followed by the bytes "64-bit xids" and "compression"

	// VersionNotNow in a ConnectResponse makes ClickHouse try the next server. Any other client would mistake the reply for a session.
	VersionNotNow = 42
)

const (
	prefixSize = 4              // the length of a frame
	versionEnd = prefixSize + 4 // the offset after the version in a handshake
)

// Format describes the stream that follows a handshake.
type Format struct {
	Version    int32 // of the handshake; the server echoes it
	Compressed bool
	Xid64      bool
	Tracing    bool
}

// Extended reports whether a handshake of this version requests one of ClickHouse's formats.
func Extended(version int32) bool { return version >= versionCompression && version <= versionTracing }

// CutHandshake removes the handshake from the first bytes of a connection. It returns the handshake as a plain frame with its length
// prefix, or nil if more bytes are needed. The option bytes of the versions 11 and 12 are not counted in the handshake's length.
//
// The Format is zero, and the frame is all of first, if the client uses the plain format. The caller must have limited the length.
func CutHandshake(first []byte) (f Format, frame, rest []byte) {
	length := int(binary.BigEndian.Uint32(first))
	if prefixSize+length < versionEnd {
		return Format{}, first, nil
	}
	if len(first) < versionEnd {
		return Format{}, nil, nil
	}
	version := int32(binary.BigEndian.Uint32(first[prefixSize:]))
	if !Extended(version) {
		return Format{}, first, nil
	}
	options := int(version - versionCompression)
	end := prefixSize + length + options
	if len(first) < end {
		return Format{}, nil, nil
	}
	f = Format{Version: version, Compressed: true}
	switch option := first[versionEnd:]; version {
	case versionXid64:
		f.Xid64, f.Compressed = true, option[0] != 0
	case versionTracing:
		f.Tracing, f.Xid64, f.Compressed = true, option[0] != 0, option[1] != 0
	}
	return f, append(first[:versionEnd:versionEnd], first[versionEnd+options:end]...), first[end:]
}

// Stream translates both directions of one connection. It is not safe for concurrent use.
type Stream struct {
	Format
	in   reader
	out  writer
	xids xidQueue
}

// NewStream returns the translator for the bytes that follow a handshake.
func NewStream(f Format) *Stream { return &Stream{Format: f} }
