package wire

import "fmt"

// Watch event types.
const (
	EventCreated         = 1
	EventDeleted         = 2
	EventDataChanged     = 3
	EventChildrenChanged = 4
)

// EventStateConnected is the session state in a node event.
const EventStateConnected = 3

// ParseEvent decodes the record of a watch event.
func ParseEvent(record []byte) (kind, state int32, path []byte, err error) {
	const fixed = 4 + 4 + 4
	if len(record) < fixed || len(record) != fixed+int(be.Uint32(record[8:])) {
		return 0, 0, nil, fmt.Errorf("malformed watch event of %d bytes", len(record))
	}
	return int32(be.Uint32(record)), int32(be.Uint32(record[4:])), record[fixed:], nil
}
