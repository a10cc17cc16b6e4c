package sim

import "flag"

// The CI step "long" sets this flag.
var longFlag = flag.Bool("long", false, "run TestScenarios, TestOperator, TestGrowth and TestTriggers with all their seeds")
