package stage

import "encoding/binary"

// The numbers of Keeper's feature flags that depend on a setting.
const (
	flagCreateTTL      = 12
	flagMaxRequestSize = 14
)

// minKeeperRequestLimit is the smallest value of /keeper/max_request_size that ClickHouse obeys.
const minKeeperRequestLimit = 1024

// KeeperFlags returns the value of /keeper/feature_flags: 16 flags, with flag 0 in the highest bit of the first byte. All flags are
// off unless the Keeper is ready.
func (o *Options) KeeperFlags() []byte {
	const first = 0x8000
	var flags uint16
	if o.Keeper.Ready() {
		flags = 0xffff
	}
	if !o.Prep.ExtendedTypes {
		flags &^= first >> flagCreateTTL
	}
	if o.Conn.KeeperFrameLimit() < minKeeperRequestLimit {
		flags &^= first >> flagMaxRequestSize
	}
	return binary.BigEndian.AppendUint16(nil, flags)
}
