package zookeeper

import "errors"

// errShort indicates that the logs end before the last transaction that the snapshot reflects.
var errShort = errors.New("transactions are missing after the snapshot")
