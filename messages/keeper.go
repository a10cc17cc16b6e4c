package messages

// The paths of the nodes through which ClickHouse learns what a server supports. With the setting keeper.compatible, a server computes
// these nodes for each read; they are never part of the tree.
const (
	KeeperPath           = "/keeper"
	KeeperFlagsPath      = KeeperPath + "/feature_flags"
	KeeperAPIVersionPath = KeeperPath + "/api_version"
)
