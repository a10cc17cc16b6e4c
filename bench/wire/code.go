package wire

import "fmt"

// Protocol error codes that the generator needs to distinguish.
const (
	CodeOK             = 0
	CodeNoNode         = -101
	CodeNodeExists     = -110
	CodeSessionExpired = -112
)

// codeNames maps the error codes that a load can cause to their names.
var codeNames = map[int32]string{
	-1: "SystemError", -2: "RuntimeInconsistency", -4: "ConnectionLoss", -5: "MarshallingError",
	-6: "Unimplemented", -7: "OperationTimeout", -8: "BadArguments", -101: "NoNode", -102: "NoAuth",
	-103: "BadVersion", -110: "NodeExists", -111: "NotEmpty", -112: "SessionExpired", -115: "AuthFailed",
	-118: "SessionMoved", -119: "NotReadOnly", -124: "SessionClosedRequireSaslAuth", -125: "QuotaExceeded",
	-127: "ThrottledOp", -3: "DataInconsistency", -12: "UnknownSession", -100: "APIError", -108: "NoChildrenForEphemerals",
	-114: "InvalidACL", -120: "EphemeralOnLocalSession", -121: "NoWatcher", -122: "RequestTimeout",
}

// CodeName returns the name and number of an error code, such as "NoNode (-101)".
func CodeName(code int32) string {
	if name, ok := codeNames[code]; ok {
		return fmt.Sprintf("%s (%d)", name, code)
	}
	return fmt.Sprintf("error %d", code)
}
