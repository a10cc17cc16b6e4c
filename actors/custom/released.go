package custom

// CustomStage is an alias of Spec that gives the embedded field of Active its name.
//
// Deprecated: use Spec.
type CustomStage = Spec
