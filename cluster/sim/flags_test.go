package sim

import "flag"

// The CI step "sim" sets this flag.
var longFlag = flag.Bool("long", false, "run the tests that use a sample of their seeds with all of them")

var distantFlag = flag.Bool("distant", false, "give every seed distant members and followerCommit")
