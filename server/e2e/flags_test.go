package e2e_test

import "flag"

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run all cases of panics, power cuts and random requests, not a sample")
