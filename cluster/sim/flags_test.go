package sim

import "flag"

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run TestScenarios with six seeds instead of two")
