package actors_test

import "flag"

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run the randomized tests with all seeds")
