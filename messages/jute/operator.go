package jute

// OperatorMarker starts a connection that carries operator requests instead of a session. The client sends it in place of the first
// frame's length. As a length it exceeds every limit, so ZooKeeper and servers that do not support it close the connection.
const OperatorMarker = "TOP1"
